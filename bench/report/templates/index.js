// Runs by kind, by verdict, by safety, and by words they contain.
const form = document.getElementById("find");
if (form) {
  const runs = [...document.querySelectorAll(".runs tbody tr")];
  const apply = () => {
    const { kind, word, safety, words } = Object.fromEntries(new FormData(form));
    const wanted = words.toLowerCase().split(/\s+/).filter(Boolean);
    let shown = 0;
    for (const run of runs) {
      const text = `${run.textContent} ${run.dataset.name}`.toLowerCase();
      const fits = (!kind || run.dataset.kind === kind) && (!word || run.dataset.word.split(" ").includes(word))
        && (!safety || run.dataset.safety === safety) && wanted.every((each) => text.includes(each));
      run.hidden = !fits;
      shown += fits;
    }
    const all = `${runs.length} ${runs.length === 1 ? "run" : "runs"}`;
    form.querySelector("output").textContent = shown === runs.length ? all : `${shown} of ${all}`;
  };
  form.addEventListener("input", apply);
  form.addEventListener("submit", (event) => event.preventDefault());
  addEventListener("pageshow", apply);  // after Back, the browser refills the form only once this script has run
  form.hidden = false;
  apply();
}
