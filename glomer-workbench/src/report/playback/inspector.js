// The details of the selected moment: its operation, its message, and the state and log of its node.

class Inspector {
  // Number of messages and log lines that are shown of a node.
  static MESSAGES = 8;
  static LINES = 20;
  // A longer body is not broken into lines.
  static LONG_BODY = 4000;
  #root;
  #run;
  #states;
  #changed;
  #keys = new Map();

  // `choose` is called with the name of the node that the user picks, or with null for that of each event.
  constructor(root, run, choose) {
    this.#root = root;
    this.#run = run;
    this.#states = new States(this.#find(".state-now"), run.scene.states, run.folder);
    this.#changed = new ChangedFields(root, run.scene.changed_fields, run.folder, this.#page());
    const nodes = this.#find(".node select");
    const named = run.names.filter((_, index) => run.kinds[index] !== "client");
    nodes.append(...named.map((name) => new Option(name, name)));
    nodes.addEventListener("input", () => choose(nodes.value || null));
  }

  #find(selector) {
    return this.#root.querySelector(selector);
  }

  // Fills a box, unless it has the content of this key already.
  #fill(selector, key, content) {
    if (this.#keys.get(selector) === key) return false;
    this.#keys.set(selector, key);
    this.#find(selector).replaceChildren(...content());
    return true;
  }

  showError(text) {
    this.#fill(".event", text, () => [element("p", text)]);
  }

  // Shows an operation, or nothing for null.
  showOperation(operation) {
    this.#fill(".operation-now", operation, () => {
      if (!operation) return [];
      const { index, client, f, key, value, result, error, outcome, start, end } = operation;
      const heading = element("h3", f);
      heading.append(element("span", outcome, `tag ${outcome}`));
      const line = element("p", `Operation ${index} of ${client}, ${moment(start)} to ${end === null ? "the end" : moment(end)}. `);
      // The table has only the first rows of a long run.
      if (document.getElementById(`op-${index}`)) line.append(Object.assign(element("a", "In the history"), { href: "#history" }));
      const facts = element("dl", "", "facts");
      for (const [name, text] of Object.entries({ key, value, result: result !== value && result, error })) {
        if (text) facts.append(element("dt", name), element("dd", text));
      }
      return [heading, line, facts];
    });
  }

  // Shows the message, the timer or the failure of an event. A message that the network duplicated has several arrows.
  showEvent(arrows, step) {
    const [arrow] = arrows;
    const isNew = this.#fill(".event", `${step} ${arrow?.sent}`, () => {
      if (!arrow) return [];
      if (!isMessage(arrow)) return this.#ofNode(arrow);
      const what = arrow.sent === step ? "sent" : isLost(arrow) ? "dropped" : arrow.fate;
      const heading = element("h3", saying(arrow)[0]);
      heading.append(element("span", what, `tag ${what === "dropped" ? "fail" : ""}`));
      const { names } = this.#run;
      // *What if* counts the messages of a link, and the terminal those of the run.
      const onLink = arrow.number ? `Message ${arrow.number} from ${names[arrow.src]} to ${names[arrow.dest]}, ` : "Message ";
      const lines = arrows.map((arrow) => element("p", `${way(arrow, names)}. ${onLink}#${arrow.id} of the run, event ${count(step)}.`));
      const body = document.createElement("pre");
      const isCut = !arrow.body.endsWith("}");
      body.append(...(isCut || arrow.body.length > Inspector.LONG_BODY ? [arrow.body] : compared(arrow.body, "", 100)));
      return [heading, ...lines, body];
    });
    if (isNew) this.#showChanges(arrow);
  }

  // Returns the details of a timer, of a crash, or of a failure with the message or timer that led to it.
  #ofNode(arrow) {
    const { names, failure } = this.#run;
    if (arrow.fate === "crash") return [element("h3", "crash"), element("p", `${way(arrow, names)}.`)];
    const handled = isTimer(arrow) ? arrow.body : failure.handled;
    const heading = element("h3", isTimer(arrow) ? "timer" : `${names[arrow.src]} ${arrow.body}`);
    const line = element("p", `${way(arrow, names)}. Event ${count(arrow.sent)}.${handled ? " The node handled" : ""}`);
    return [heading, line, ...(handled ? [element("pre", handled)] : [])];
  }

  // Shows the commands that replay the run with another fate of a message.
  #showChanges(arrow) {
    const { names, scene, folder } = this.#run;
    const box = this.#find(".changes");
    // No change lets a message reach a dead node.
    box.hidden = !(arrow?.number && scene.replay) || arrow.fate === "down";
    if (box.hidden) return box.lastChild.replaceChildren();
    const link = [names[arrow.src], names[arrow.dest], arrow.number].join(":");
    const changes = isLost(arrow) ? [[`deliver:${link}`, "arrived"]] : [[`drop:${link}`, "been lost"], [`delay:${link}:1`, "been 1 s late"]];
    box.lastChild.replaceChildren(...changes.flatMap(([change, said]) => [element("p", `What if it had ${said}?`), whatIf(change, scene.replay, folder)]));
  }

  // Shows the state, the log and the last messages of a node, up to an event and its time. `arrows` are
  // those near the event. `isChosen` says whether the user has picked the node, and `faults` are those in force.
  showNode(name, isChosen, arrows, step, time, faults) {
    const { scene, names, failure } = this.#run;
    this.#find(".node").hidden = name === null;
    this.#fill(".node h2", name, () => [name ?? ""]);
    // At the end of a fault, the node runs again.
    const struck = faults.filter(({ stop }) => stop !== time).flatMap(({ struck }) => struck);
    const conditions = new Set(struck.filter(([node]) => node === name).map(([, condition]) => condition));
    if (scene.exits.some(({ node, start, stop }) => node === name && start <= time && time < (stop ?? Infinity))) conditions.add("exited");
    const isDown = ["killed", "wiped", "exited"].some((condition) => conditions.has(condition));
    this.#fill(".condition", [...conditions].join(), () => (conditions.size ? [(isDown ? "down: " : "") + [...conditions].join(", ")] : []));
    this.#find(".node").classList.toggle("down", isDown);
    this.#find(".node select").value = isChosen ? name : "";
    this.#states.show(name, time, failure?.step === step && names[failure.node] === name ? failure.state : null);
    this.#fill(".stateless", name, () => (scene.states?.[name] ? [] : [`The run has no states of ${name}.`]));
    this.#showLog(name, time);
    this.#fill(".node-now", `${name} ${step}`, () => this.#lastMessages(name, arrows, step));
  }

  // Shows what the step of a node changed at an event, or else at a time.
  showChangedFields(name, time, arrow, event) {
    this.#changed.show(name, time, arrow, event);
  }

  // Shows the last lines up to a time, and marks those of that time.
  #showLog(name, time) {
    const { lines = [], isCut } = this.#run.scene.logs?.find(({ node }) => node === name) ?? {};
    const past = lines.findLastIndex(([at]) => at <= time) + 1;
    const isNew = this.#fill(".log-now", `${name} ${past} ${lines[past - 1]?.[0] === time}`, () => {
      const shown = lines.slice(Math.max(past - Inspector.LINES, 0), past);
      const text = document.createElement("pre");
      text.append(...shown.map(([at, line]) => {
        const row = element(at === time ? "mark" : "div", "");
        row.append(element("span", `${moment(at)} `, "size"), line);
        return row;
      }));
      const note = element("p", isCut ? "The page has only a part of this log. " : shown.length ? "" : "No lines up to this moment. ");
      if (note.textContent) note.append(Object.assign(element("a", "All logs"), { href: `${this.#page()}#logs` }));
      return [element("h3", "Log"), ...(shown.length ? [text] : []), note];
    });
    const text = isNew && this.#find(".log-now pre");
    if (text) text.scrollTop = text.querySelector("mark")?.offsetTop ?? text.scrollHeight;
  }

  // Returns the address of the run's own page, relative to this page.
  #page() {
    return this.#root.closest(".compare") ? `${this.#run.folder}index.html` : "";
  }

  #lastMessages(name, arrows, last) {
    const { names } = this.#run;
    const index = names.indexOf(name);
    const events = arrows
      .filter((arrow) => (arrow.src === index || arrow.dest === index) && isMessage(arrow))
      .flatMap((arrow) => [
        ...(arrow.src === index ? [{ step: arrow.sent, at: arrow.sentAt, text: `to ${names[arrow.dest]}`, arrow }] : []),
        ...(arrow.dest === index && arrow.ended !== null && !isLost(arrow) ? [{ step: arrow.ended, at: arrow.endedAt, text: `from ${names[arrow.src]}`, arrow }] : []),
      ])
      .filter(({ step }) => step <= last)
      .sort((a, b) => b.step - a.step)
      .slice(0, Inspector.MESSAGES);
    if (!events.length) return [];
    const list = document.createElement("ul");
    list.append(...events.map(({ step, at, text, arrow }) => {
      const item = document.createElement("li");
      item.title = `${text}: ${shorten(saying(arrow)[1], 80)}${isLost(arrow) ? ` (${FATES[arrow.fate]})` : ""}`;
      item.classList.toggle("lost", isLost(arrow));
      item.append(Object.assign(element("a", moment(at)), { href: `${this.#page()}#event-${step}` }), ` ${item.title}`);
      return item;
    }));
    return [element("h3", "Last messages"), list];
  }
}
