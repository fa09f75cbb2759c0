// The list of runs: a filter, the choice of two runs to compare, and the progress of those that are running.
const form = document.getElementById("find");
if (form) {
  const POLL_MS = 2000;
  const rows = () => [...document.querySelectorAll(".runs tbody tr")];

  // The shell has removed the user's quotes, and a list or an option can be written with or without a space.
  const plain = (text) => text.toLowerCase().replace(/["']/g, "").replace(/\s+/g, " ").replace(/, /g, ",").replace(/(--[\w-]+)=/g, "$1 ");
  const filter = () => {
    const { kind, word, safety, words } = Object.fromEntries(new FormData(form));
    const runs = rows(), texts = runs.map((run) => plain(`${run.textContent} ${run.dataset.name} ${run.dataset.commands}`));
    // An option stays with its value, so that "--fsync 2ms" does not find "--fsync 8ms --latency 2ms".
    const wanted = plain(words).match(/--\S+ [^-\s]\S*|\S+/g) ?? [];
    let shown = 0;
    runs.forEach((run, at) => {
      const fits = (!kind || run.dataset.kind === kind) && (!word || run.dataset.word.split(" ").includes(word))
        && (!safety || run.dataset.safety === safety) && wanted.every((each) => texts[at].includes(each));
      run.hidden = !fits;
      shown += fits;
    });
    const all = `${runs.length} ${runs.length === 1 ? "run" : "runs"}`;
    form.querySelector("output").textContent = shown === runs.length ? all : `${shown} of ${all}`;
  };

  // The latest run is first, so the lower of two is the baseline.
  const offer = () => {
    const names = rows().filter((row) => row.querySelector("input:checked")).map((row) => row.dataset.name);
    const [after, before] = names, bar = document.getElementById("ticked"), link = document.getElementById("compare");
    bar.hidden = !names.length;
    link.hidden = names.length !== 2;
    link.href = `compare?${new URLSearchParams({ before, after })}`;
    bar.firstChild.textContent = names.length === 1 ? `Tick another run to compare it with ${after}.`
      : names.length === 2 ? `${after}, with ${before} as its baseline` : `${names.length} runs are ticked. A comparison takes two.`;
  };

  const fetched = async (address) => new DOMParser().parseFromString(await (await fetch(address)).text(), "text/html");
  // Only a run whose status has changed needs the whole list, for which the server reads every run.
  const follow = async (row) => {
    const now = (await fetched(`${encodeURIComponent(row.dataset.name)}/progress`)).getElementById("progress")?.dataset;
    if (now?.status === "running") {
      row.querySelector(".progress output").textContent = now.brief;
      return;
    }
    const fresh = [...(await fetched("./")).querySelectorAll(".runs tbody tr")].find((each) => each.dataset.name === row.dataset.name);
    fresh?.querySelector("input")?.toggleAttribute("checked", Boolean(row.querySelector("input:checked")));
    row.replaceWith(fresh ?? "");
    filter();
  };
  const poll = async () => {
    const running = [...document.querySelectorAll(".runs[data-served] tr[data-status=running]")];
    if (!document.hidden) await Promise.allSettled(running.map(follow));
    if (running.length) setTimeout(poll, POLL_MS);
  };

  form.addEventListener("input", filter);
  form.addEventListener("submit", (event) => event.preventDefault());
  document.querySelector(".runs").addEventListener("change", offer);
  // After Back, the browser refills the form and the ticks only once this script has run.
  for (const update of [filter, offer]) addEventListener("pageshow", update);
  form.hidden = false;
  filter();
  setTimeout(poll, POLL_MS);
}
