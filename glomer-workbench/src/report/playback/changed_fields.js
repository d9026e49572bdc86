// The fields that the steps of a node changed at the selected moment, and all steps that changed one of these fields.

class ChangedFields {
  // What the files brought, by their addresses.
  static arrived = new Map();
  #now;
  #all;
  #address;
  #page;
  #steps = null;
  #wanted = "";

  // `file` has the steps, if the run has any. `page` is the address of the run's own page.
  constructor(root, file, folder, page) {
    this.#now = root.querySelector(".changed-now");
    this.#all = root.querySelector(".changed-by");
    this.#address = file && folder + file;
    this.#page = page;
  }

  // A page from a disk may not fetch, but run scripts.
  #load() {
    return new Promise((resolve) => {
      const script = Object.assign(document.createElement("script"), { src: this.#address });
      script.onload = script.onerror = () => resolve(ChangedFields.arrived.get(script.src));
      document.head.append(script);
    });
  }

  async show(name, time) {
    // All steps of the start have the time -1.
    const at = Math.max(time, -1);
    const wanted = `${at} ${name}`;
    if (!this.#address || wanted === this.#wanted) return;
    this.#wanted = wanted;
    const steps = await (this.#steps ??= this.#load());
    if (wanted !== this.#wanted) return;
    if (!steps) return this.#now.replaceChildren(element("p", `${this.#address} cannot be loaded: it belongs beside this page.`));

    const shown = steps.filter((step) => step.time === at && step.node === name);
    this.#now.replaceChildren(...shown.flatMap(({ call, location, changes }) => {
      const list = document.createElement("ul");
      list.append(...changes.map(([path, ...values]) => {
        const button = Object.assign(element("button", path || "state"), { type: "button", title: "List all steps that changed this field" });
        button.addEventListener("click", () => this.#list(steps, path));
        const item = document.createElement("li");
        item.append(button, ` ${ChangedFields.#words(values)}`);
        return item;
      }));
      return [element("h3", `Changed by ${call}`), element("p", location), list];
    }));
    this.#markCurrent();
  }

  // Lists the steps of all nodes that changed a field, a part of it, or the field around it.
  #list(steps, field) {
    const isWithin = (inner, outer) => inner.startsWith(outer) && (!outer || /^($|[.[])/.test(inner.slice(outer.length)));
    const list = document.createElement("ul");
    for (const { time, node, call, anchor, changes } of steps) {
      const related = changes.filter(([path]) => isWithin(path, field) || isWithin(field, path));
      if (!related.length) continue;
      const words = related.map(([path, ...values]) => `${path === field ? "" : `${path} `}${ChangedFields.#words(values)}`);
      const item = document.createElement("li");
      item.dataset.step = `${time} ${node}`;
      item.append(link(`${time < 0 ? "start" : moment(time)} ${node}`, this.#page + anchor), ` ${words.join("; ")} `, element("span", call, "size"));
      list.append(item);
    }

    const close = Object.assign(element("button", "Close"), { type: "button" });
    close.addEventListener("click", () => this.#all.replaceChildren());
    const heading = element("h3", `Steps that changed ${field || "the state"}: ${count(list.children.length)}`);
    heading.append(close);
    this.#all.replaceChildren(heading, list);
    this.#markCurrent();
  }

  #markCurrent() {
    for (const item of this.#all.querySelectorAll("li")) item.classList.toggle("current", item.dataset.step === this.#wanted);
  }

  static #words([old, next]) {
    return !old ? `= ${next}` : !next ? `removed, was ${old}` : `${old} → ${next}`;
  }
}

// What the file calls.
globalThis.changingSteps = (steps) => ChangedFields.arrived.set(document.currentScript.src, steps);
