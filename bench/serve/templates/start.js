// Questions by system and by words. If no row contains the words, the search of bench ask finds the nearest.
{
  const search = document.getElementById("search");
  const rows = [...document.querySelectorAll(".questions tbody tr")];
  const apply = async () => {
    const words = search.words.value, system = search.system.value;
    const wanted = words.toLowerCase().split(/\s+/).filter(Boolean);
    const text = (row) => `${row.textContent} ${row.dataset.name} ${row.dataset.words}`.toLowerCase();
    let found = rows.filter((row) => text(row).includes(wanted.join(" ")));  // a pasted message is a phrase
    if (!found.length) found = rows.filter((row) => wanted.every((word) => text(row).includes(word)));
    if (!found.length) {
      const names = await fetch(`/ask/search?${new URLSearchParams({ words })}`).then((reply) => reply.json()).catch(() => []);
      if (words !== search.words.value || system !== search.system.value) return;
      found = rows.filter((row) => names.includes(row.dataset.name));
    }
    found = found.filter((row) => !system || row.dataset.systems.split("|").includes(system));
    for (const row of rows) {
      row.hidden = !found.includes(row);
      // The form opens with the system that was looked for.
      const named = system || row.dataset.systems.split("|").find((each) => wanted.includes(each.toLowerCase()));
      row.querySelector("a").search = named ? new URLSearchParams({ system: named }) : "";
    }
    document.getElementById("nothing").hidden = found.length > 0;
    search.querySelector("output").textContent = `${found.length < rows.length ? `${found.length} of ` : ""}${rows.length} questions`;
  };
  search.addEventListener("input", apply);
  search.addEventListener("submit", (event) => event.preventDefault());
  addEventListener("pageshow", apply);
  search.hidden = false;
}
