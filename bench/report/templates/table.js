// Click a heading to sort by it; click again for the other direction. Empty values stay at the end.
for (const table of document.querySelectorAll("table.sortable")) {
  const heads = [...table.tHead.rows[0].cells];
  heads.forEach((head, column) => head.querySelector("button").addEventListener("click", () => {
    const up = head.getAttribute("aria-sort") !== "ascending";
    heads.forEach((other) => other.removeAttribute("aria-sort"));
    head.setAttribute("aria-sort", up ? "ascending" : "descending");
    const key = (row) => row.cells[column].dataset.v;
    const rows = [...table.tBodies[0].rows];
    rows.sort((a, b) => {
      const x = key(a), y = key(b);
      if (x === "" || y === "") return (x === "") - (y === "");
      const p = Number(x), q = Number(y);
      const order = Number.isNaN(p) || Number.isNaN(q) ? x.localeCompare(y) : p - q;
      return up ? order : -order;
    });
    table.tBodies[0].append(...rows);
  }));

  // The cards of a phone have no headings, so a menu presses their buttons.
  const menu = document.createElement("select");
  menu.append(new Option(""), ...heads.flatMap((head) => ["↑", "↓"].map((way) => new Option(`${head.textContent} ${way}`))));
  menu.addEventListener("input", () => {
    const chosen = menu.selectedIndex - 1, head = heads[Math.floor(chosen / 2)];
    if (!head) return;
    head.setAttribute("aria-sort", chosen % 2 ? "ascending" : "descending");
    head.querySelector("button").click();
  });
  const label = Object.assign(document.createElement("label"), { className: "tools sorting", textContent: "sort by" });
  label.append(menu);
  table.parentElement.before(label);
}

// Above a table of some length: a choice for each column of few values, and words that a row must contain.
const FEW_ROWS = 5, MOST_CHOICES = 24;
for (const tools of document.querySelectorAll(".tools")) {
  const table = document.getElementById(tools.dataset.for);
  const rows = table ? [...table.tBodies[0].rows] : [];
  if (rows.length < FEW_ROWS) continue;
  const heads = [...table.tHead.rows[0].cells];
  const made = (name, properties) => Object.assign(document.createElement(name), properties);
  const choices = [];
  heads.forEach((head, column) => {
    if (!("facet" in head.dataset)) return;
    const seen = new Map(rows.map((row) => [row.cells[column].textContent, row.cells[column].dataset.v]));
    if (seen.size < 2 || seen.size > MOST_CHOICES) return;
    const number = (text) => Number(seen.get(text));
    const texts = [...seen.keys()].sort((a, b) => number(a) - number(b) || a.localeCompare(b));
    const select = made("select", {});
    select.append(made("option", { value: "", textContent: "all" }));
    for (const text of texts) select.append(made("option", { value: text, textContent: text }));
    const label = made("label", { textContent: head.textContent + " " });
    label.append(select);
    choices.push([column, select, label]);
  });
  const words = made("input", { type: "search", placeholder: "filter rows" });
  words.setAttribute("aria-label", "filter rows by words");
  const count = made("output", {});
  const apply = () => {
    const wanted = words.value.toLowerCase().split(/\s+/).filter(Boolean);
    let shown = 0;
    for (const row of rows) {
      const text = row.textContent.toLowerCase();
      const fits = choices.every(([column, select]) => !select.value || row.cells[column].textContent === select.value)
        && wanted.every((word) => text.includes(word));
      row.hidden = !fits;
      shown += fits;
    }
    count.textContent = shown === rows.length ? `${rows.length} rows` : `${shown} of ${rows.length} rows`;
  };
  for (const element of [words, ...choices.map((choice) => choice[1])]) element.addEventListener("input", apply);
  tools.prepend(...choices.map((choice) => choice[2]), words, count);
  apply();
}

// On a phone, a table that does not fit becomes a card a row, where each value has its column's name beside it.
{
  const phone = matchMedia("(max-width: 40rem)");
  const fit = () => {
    for (const box of phone.matches ? document.querySelectorAll(".scroll") : []) {
      const table = box.querySelector(":scope > table:not(.cards, .harms)");
      if (!table || !table.tHead || box.scrollWidth <= box.clientWidth + 1) continue;
      const names = [...table.tHead.rows[0].cells].map((head) => head.textContent);
      for (const row of table.tBodies[0].rows) [...row.cells].forEach((cell, column) => { cell.dataset.name = names[column]; });
      table.classList.add("cards");
    }
  };
  for (const event of ["load", "resize", "hashchange"]) addEventListener(event, fit);
  document.addEventListener("toggle", fit, true);
  fit();
}

// A line breaks neither within an option, such as --heartbeat-interval=20, nor between a number and its unit.
for (const element of document.querySelectorAll(".answer p, .paste, .comparison tbody :is(th, td), .changes td.number, .details li, #steps li, #defaults li, dd")) {
  for (const text of [...element.childNodes].filter((node) => node.nodeType === Node.TEXT_NODE)) {
    const parts = text.data.split(/(\(?--[a-z]\S*|(?<!\S)\(?\d[\d.,-]* (?:[mµn]?s|min|h)[).,:;]*(?!\S))/);
    const whole = (part) => Object.assign(document.createElement("span"), { className: "whole", textContent: part });
    text.replaceWith(...parts.map((part, place) => place % 2 ? whole(part) : part));
  }
}

// A link into a folded part opens it, and paper gets every part. Older browsers do neither by themselves.
{
  const reveal = (address) => {
    const target = document.getElementById(address.slice(1));
    if (!target || !target.closest("details")) return;
    for (let each = target; each; each = each.parentElement) if (each.tagName === "DETAILS") each.open = true;
    target.scrollIntoView();
  };
  for (const event of ["load", "hashchange"]) addEventListener(event, () => reveal(location.hash));
  let closed = [];
  addEventListener("beforeprint", () => {
    closed = [...document.querySelectorAll("details.fold:not([open])")];
    for (const each of closed) each.open = true;
  });
  addEventListener("afterprint", () => { for (const each of closed) each.open = false; });
}

// A plot is larger while it has the focus. If a link in it took the focus, it would move away before the click ends.
for (const plot of document.querySelectorAll("figure:not(.picture) > svg.figure")) plot.parentElement.tabIndex = 0;
document.addEventListener("mousedown", (event) => { if (event.target.closest("figure a")) event.preventDefault(); });

// Each plot can be saved as SVG. The file gets the colours of the light scheme, as there is no page around it.
for (const plot of document.querySelectorAll("figure > svg.figure")) {
  const name = (plot.getAttribute("aria-label") || "plot").toLowerCase().replace(/[^\p{L}\p{N}]+/gu, "-").slice(0, 60);
  const link = Object.assign(document.createElement("a"), { className: "save", textContent: "Save as SVG" });
  Object.assign(link, { href: "data:,", download: `${name}.svg` });
  link.addEventListener("click", () => {
    const copy = plot.cloneNode(true);
    copy.setAttribute("style", "background: #fff; font-family: sans-serif");
    const light = { "currentColor": "#1b1f24", "var(--grid)": "#dfe3e8", "var(--paper)": "#ffffff" };
    const colour = /currentColor|var\(--(?:grid|paper)\)|var\(--d-\w+, (#\w+)\)/g;
    for (const attribute of [...copy.querySelectorAll("*"), copy].flatMap((element) => [...element.attributes])) {
      attribute.value = attribute.value.replace(colour, (whole, own) => own ?? light[whole]);
    }
    link.href = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(new XMLSerializer().serializeToString(copy))}`;
  });
  const caption = plot.parentElement.querySelector("figcaption") ?? plot.parentElement;
  caption.append(" ", link);
}
