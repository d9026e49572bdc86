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

  showFirst() {
    this.show(this.#first.hash.slice(1));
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

// The table of the history, with its filter.
class HistoryTable {
  #root;
  #form;
  #rows;
  #texts;
  #selected;

  // `select` is called with the index of the operation whose row the user clicks, and `filtered` after a change of the filter.
  constructor(root, select, filtered) {
    this.#root = root;
    this.#form = root.querySelector(".filter");
    this.#rows = [...root.querySelectorAll("tbody tr")];
    this.#form.addEventListener("submit", (event) => event.preventDefault());
    this.#form.addEventListener("input", () => {
      this.#filter();
      filtered();
    });
    root.querySelector("tbody").addEventListener("click", ({ target }) => select(Number(target.closest("tr").id.slice("op-".length))));
  }

  // The fields of the filter that have a value.
  get query() {
    return [...new FormData(this.#form)].filter(([, value]) => value);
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
    const hasValue = matcher(wanted);
    this.#texts ??= rows.map((row) => [...row.querySelectorAll(".key, .value")].map((cell) => cell.textContent.toLowerCase()));
    rows.forEach((row, i) => {
      const matches = (field, value) => !field.value || field.value === value;
      row.hidden = !(matches(f, row.dataset.f) && matches(outcome, row.dataset.outcome) && (!wanted || this.#texts[i].some((body) => hasValue({ body }))));
    });
    this.#form.querySelector("output").value = `${count(rows.filter(({ hidden }) => !hidden).length)} of ${count(rows.length)} rows`;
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
