// Keeps the page of a run that has not finished up to date. The progress is replaced every second. The report is loaded
// again when the run ends, stops or resumes, and after new trials once the pause that the server names has passed.
{
  const POLL_MS = 1000, IDLE_POLL_MS = 3000, KEY = `place ${location.pathname}`;
  const all = (selector) => [...document.querySelectorAll(selector)];
  // New trials may add sections, so a section is known by its name and not by its position.
  const nameOf = (details) => details.querySelector("summary").firstChild?.textContent;
  const tableOf = (element) => element.closest("table")?.id ?? element.closest(".tools").dataset.for;
  const fieldOf = (field) => `${tableOf(field)} ${field.closest("label")?.firstChild.textContent}`;
  const FIELDS = ".tools[data-for] :is(input, select)";

  const remember = () => {
    const shown = all("main, main [id]:not(svg *)").filter((each) => each.checkVisibility() && each.id);
    const distance = (each) => Math.abs(each.getBoundingClientRect().top);
    const anchor = scrollY ? shown.sort((a, b) => distance(a) - distance(b))[0] : undefined;
    sessionStorage.setItem(KEY, JSON.stringify({
      open: Object.fromEntries(all("details").map((each) => [nameOf(each), each.open])),
      fields: Object.fromEntries(all(FIELDS).map((each) => [fieldOf(each), each.value])),
      sorted: all("th[aria-sort]").map((head) => [tableOf(head), head.textContent, head.getAttribute("aria-sort")]),
      anchor: anchor?.id, top: anchor?.getBoundingClientRect().top, scrollY,
    }));
  };

  const restore = (place) => {
    for (const each of all("details")) each.open = place.open[nameOf(each)] ?? each.open;
    for (const field of all(FIELDS).filter((each) => place.fields[fieldOf(each)])) {
      field.value = place.fields[fieldOf(field)];
      field.dispatchEvent(new Event("input"));
    }
    for (const [table, name, order] of place.sorted) {
      const button = all("th button").find((each) => tableOf(each) === table && each.textContent === name);
      button?.click();
      if (order === "descending") button?.click();
    }
    const anchor = place.anchor && document.getElementById(place.anchor);
    scrollTo(0, anchor ? scrollY + anchor.getBoundingClientRect().top - place.top : place.scrollY);
    history.scrollRestoration = "auto";
  };

  const stored = sessionStorage.getItem(KEY);
  sessionStorage.removeItem(KEY);
  if (stored) addEventListener("load", () => restore(JSON.parse(stored)));

  const reload = () => {
    addEventListener("pagehide", remember);  // the reader may scroll on while the server renders
    history.scrollRestoration = "manual";
    location.reload();
  };

  const watched = document.getElementById("watched"), update = document.getElementById("update");
  const state = () => watched.querySelector("#progress").dataset;
  const first = watched && { ...state() }, loaded = performance.now(), title = document.title;
  let latest = "";

  const show = (html) => {
    if (html === latest) return;  // replacing it would drop a selection
    const below = document.querySelector("main"), before = below?.getBoundingClientRect().top;
    const reading = watched.getBoundingClientRect().bottom < 0;
    // The plots vanish between two trials, and the report below them must not jump each time.
    if (watched.querySelector(".panels")) watched.style.minHeight = `${watched.offsetHeight}px`;
    watched.innerHTML = latest = html;  // escaped by the server's templates
    if (reading && below) scrollBy(0, below.getBoundingClientRect().top - before);
    document.title = [state().brief, title].filter(Boolean).join(" · ");
  };

  const poll = async () => {
    if (!document.hidden) {
      const html = await fetch("progress").then((answer) => answer.ok ? answer.text() : "", () => "");
      document.getElementById("unreachable").hidden = Boolean(html);
      const now = new DOMParser().parseFromString(html, "text/html").getElementById("progress")?.dataset;
      if (now && now.status !== first.status) return reload();
      const running = now?.status === "running";  // a run that has stopped does not change
      if (running) show(html);
      const newer = running && now.done !== first.done;
      if (update && newer) update.hidden = false;
      const inUse = !getSelection().isCollapsed || document.activeElement.matches("input, select");
      if (newer && !inUse && performance.now() - loaded > 1000 * watched.dataset.pauseS) return reload();
    }
    setTimeout(poll, first.status === "running" ? POLL_MS : IDLE_POLL_MS);
  };

  update?.addEventListener("click", (event) => {
    event.preventDefault();
    reload();
  });
  if (watched) poll();
}
