"use strict";
// The tabs of the main pane, and the table of the history.

// A tab is a link with the ids of the sections that it shows. A wide tab also takes the room of the details.
class Tabs {
  #all = [...document.querySelectorAll("nav a")];
  #current = this.#all.find((tab) => tab.ariaCurrent);
  #first = this.#current;

  get name() {
    return this.#current.hash.slice(1);
  }

  get isFirst() {
    return this.#current === this.#first;
  }

  get isWide() {
    return "wide" in this.#current.dataset;
  }

  // Shows the tab with this name, or the first one with this section. Returns whether it exists.
  show(name) {
    const tab = this.#all.find(({ hash }) => hash === `#${name}`) ?? this.#all.find(({ dataset }) => dataset.shows.split(" ").includes(name));
    if (!tab) return false;
    this.#current = tab;
    this.#all.forEach((other) => (other.ariaCurrent = other === tab ? "page" : null));
    const shown = tab.dataset.shows.split(" ");
    document.querySelectorAll(".sections > section").forEach((section) => (section.hidden = !shown.includes(section.id)));
    document.querySelector(".panes").classList.toggle("wide", this.isWide);
    return true;
  }
}

// The filter is in the address, for links to a filtered view: index.html#history?f=read&outcome=fail
class HistoryTable {
  #root;
  #form;
  #rows;
  #texts;
  #selected;

  // `select` is called with the index of the operation whose row the user clicks.
  constructor(root, select) {
    this.#root = root;
    this.#form = root.querySelector(".filter");
    this.#rows = [...root.querySelectorAll("tbody tr")];
    this.#form.addEventListener("submit", (event) => event.preventDefault());
    this.#form.addEventListener("input", () => {
      this.#filter();
      const set = [...new FormData(this.#form)].filter(([, value]) => value);
      window.history.replaceState(null, "", `#history${set.length ? `?${new URLSearchParams(set)}` : ""}`);
    });
    root.querySelector("tbody").addEventListener("click", ({ target }) => select(Number(target.closest("tr").id.slice("op-".length))));
  }

  // Sets the filter to the values of a query.
  recall(query) {
    for (const name of ["text", "f", "outcome"]) this.#form.elements[name].value = query.get(name) ?? "";
    this.#filter();
  }

  #filter() {
    const { text, f, outcome } = this.#form.elements;
    const wanted = text.value.trim().toLowerCase();
    const rows = this.#rows;
    this.#texts ??= rows.map((row) => row.textContent.toLowerCase());
    rows.forEach((row, i) => {
      const matches = (field, value) => !field.value || field.value === value;
      row.hidden = !(matches(f, row.dataset.f) && matches(outcome, row.dataset.outcome) && this.#texts[i].includes(wanted));
    });
    this.#form.querySelector("output").value = `${count(rows.filter(({ hidden }) => !hidden).length)} of ${count(rows.length)} operations`;
  }

  // Marks the row with this entry of the history, and scrolls to it.
  show(entry) {
    this.#selected?.classList.remove("selected");
    const row = (this.#selected = document.getElementById(`op-${entry}`)?.closest("tr"));
    row?.classList.add("selected");
    if (!row || this.#root.hidden) return;
    const view = this.#root.querySelector(".table-view");
    const top = row.offsetTop - view.scrollTop;
    if (top < 2 * row.offsetHeight || top > view.clientHeight - 2 * row.offsetHeight) view.scrollTop = row.offsetTop - view.clientHeight / 2;
  }
}
