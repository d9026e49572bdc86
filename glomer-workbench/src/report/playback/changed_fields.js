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
  #shown = [];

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

  // A node may take several steps at one instant. `arrow` and `event` say which of them are meant, if they can.
  async show(name, time, arrow, event) {
    // All steps of the start have the time -1.
    const at = Math.max(time, -1);
    const wanted = `${at} ${name} ${arrow && event}`;
    if (!this.#address || wanted === this.#wanted) return;
    this.#wanted = wanted;
    const steps = await (this.#steps ??= this.#load());
    if (wanted !== this.#wanted) return;
    if (!steps) return this.#now.replaceChildren(element("p", `${this.#address} cannot be loaded: it belongs beside this page.`));

    const isOfEvent = ({ message, sent, is_failure }) =>
      !arrow ? true
      : arrow.fate === "failure" ? is_failure
      : !isMessage(arrow) ? message === null
      : arrow.sent === event ? sent.includes(arrow.id)
      : [arrow.id, null].includes(message);
    this.#shown = steps.filter((step) => step.time === at && step.node === name && (at < 0 || isOfEvent(step)));
    this.#now.replaceChildren(...this.#shown.flatMap(({ call, location, changes }) => {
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

  // Lists the steps of all nodes that changed a field, a part of it, or a value around it that has its name.
  #list(steps, field) {
    const isWithin = (inner, outer) => inner.startsWith(outer) && (!outer || /^($|[.[])/.test(inner.slice(outer.length)));
    const isAround = (path, values) =>
      isWithin(field, path) && field.slice(path.length).split(/[.[\]]/).every((name) => values.some((value) => value.includes(name)));
    const list = document.createElement("ul");
    for (const step of steps) {
      const { time, node, call, anchor, changes } = step;
      const related = changes.filter(([path, ...values]) => isWithin(path, field) || isAround(path, values));
      if (!related.length) continue;
      const words = related.map(([path, ...values]) => `${path === field ? "" : `${path} `}${ChangedFields.#words(values)}`);
      const item = document.createElement("li");
      item.step = step;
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
    for (const item of this.#all.querySelectorAll("li")) item.classList.toggle("current", this.#shown.includes(item.step));
  }

  static #words([old, next]) {
    return !old ? `= ${next}` : !next ? `removed, was ${old}` : `${old} → ${next}`;
  }
}

// What the file calls.
globalThis.changingSteps = (steps) => ChangedFields.arrived.set(document.currentScript.src, steps);
