// The player has the selected moment, which all panes follow. It shows one run, or several with a
// common clock that moves from event to event of any of them. In a run without messages, it moves
// from operation to operation.
//
// It dispatches `select` when the moment or the node changes, `follow` when the followed value changes,
// `operations` when it has loaded further ones, and `rest` when the user's selection belongs in the address.

class Player extends EventTarget {
  // Limits of the playing time between two events, in ms. Between the limits, it is the time of the run.
  static PAUSE = [60, 900];
  time = 0;
  // The selected operation, or null.
  operation = null;
  operations;
  timeline;
  // The time at which the last run ends.
  end = 0;
  #root;
  #films;
  // The film with the most events, whose steps name the moments.
  #lead;
  #last;
  // For each film, the first event in which the runs differ. Before it, all have the same messages.
  #differences;
  #chosen = null;
  // The step of a node that an address has selected, or null.
  #selectedStep = null;
  #followed = "";
  // Resolves once the page has all operations that it can get.
  #loaded;
  #isPlaying = false;
  // Counters by which a later request replaces an earlier one.
  #turn = 0;
  #following = 0;
  #resting;

  constructor(root, runs) {
    super();
    this.#root = root;
    const nth = (selector, i) => root.querySelectorAll(selector)[i];
    this.#films = runs.map((run, i) =>
      new Film(run, { picture: nth(".stage", i), followed: nth(".followed", i), inspector: nth(".inspector", i) }, this));
    this.#lead = this.#films.reduce((one, other) => (other.run.steps > one.run.steps ? other : one));
    const { run } = this.#lead;
    this.#last = Math.max(run.steps ? run.parts.nearest(run.steps - 1, -1) : 0, 0);
    const differences = root.dataset.difference?.split(" ");
    this.#differences = new Map(this.#films.map((film, i) => [film, Number(differences?.[i] ?? Infinity)]));
    this.operations = new Operations(run.scene);
    this.#loaded = run.scene.has_later && this.operations.loadLater(run.folder);
    this.timeline = new Timeline(this.#find(".controls"), runs, run, this.operations, this);

    this.#find("[name=play]").addEventListener("click", () => this.toggle());
    this.#find("[name=back]").addEventListener("click", () => this.stepOn(-1));
    this.#find("[name=on]").addEventListener("click", () => this.stepOn(1));
    this.#find(".follow")?.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#follow(event.target.elements.value.value.trim(), true).then(() => this.dispatchEvent(new Event("rest")));
    });
    this.#find(".only-followed")?.addEventListener("input", () => this.#animate());
    window.addEventListener("resize", () => this.timeline.draw());
  }

  #find(selector) {
    return this.#root.querySelector(selector);
  }

  get step() {
    return this.#lead.at;
  }

  get node() {
    return this.#lead.node;
  }

  // The name of the moment in an address.
  get place() {
    if (this.#selectedStep) return this.#selectedStep.place;
    return this.operation ? `op-${this.operation.index}` : `moment-${Math.max(this.step, 0)}`;
  }

  carries(arrow) {
    return this.#lead.carries(arrow);
  }

  // Returns the moment of an event of a run: its time, and the last event of each run.
  async #momentOf(step, film = this.#lead) {
    const time = await film.timeOf(step);
    const at = this.#films.map(async (other) => {
      if (other === film) return step;
      const [own, others] = [film, other].map((side) => this.#differences.get(side));
      // Equal messages have other steps if only one run has timers.
      const isAligned = own === others && (own < Infinity || film.run.steps === other.run.steps);
      if (step === own) return Math.min(others, other.run.steps - 1);
      return step < own && isAligned ? step : (await other.run.parts.from(time + 1)) - 1;
    });
    return { time, at: await Promise.all(at) };
  }

  // Returns the moment of the event at this position, or of the next one that the page has.
  #momentNear(position) {
    const { parts, steps } = this.#lead.run;
    if (!steps) return this.#momentOfOperation(this.operations.shown.at(position > 0 ? -1 : 0));
    return this.#momentOf(parts.nearest(Math.min(Math.max(position, 0), this.#last)));
  }

  // Returns the moment of the first event at or after a time.
  async #momentFrom(time) {
    if (!this.#lead.run.steps) return this.#momentOfOperation(this.operations.at(time));
    // A run with fewer events may last longer than the leading one.
    for (const film of [this.#lead, ...this.#films]) {
      const step = await film.run.parts.from(time);
      if (step < film.run.steps) return this.#momentOf(step, film);
    }
    return this.#lastMoment();
  }

  // Returns the moment of the last event of all runs.
  async #lastMoment() {
    const others = this.#films.filter((film) => film !== this.#lead && film.run.steps);
    const ends = others.map((film) => this.#momentOf(film.run.parts.nearest(film.run.steps - 1, -1), film));
    return (await Promise.all([this.#momentNear(Infinity), ...ends])).reduce((one, other) => (other.time > one.time ? other : one));
  }

  // Returns the moment of an operation's reply or request, or null without an operation.
  async #momentOfOperation(operation) {
    if (!operation) return null;
    const { run } = this.#lead;
    if (!run.steps) return { time: operation.start, at: this.#films.map(() => -1), operation };
    const step = await this.operations.stepOf(operation, run);
    // Without its own message, the operation has no event to show.
    if (step === undefined) return { time: operation.start, at: this.#films.map(() => -1), operation };
    return { ...(await this.#momentOf(step)), operation };
  }

  // Returns the moment of a node's step: the delivery of its message, or else its timer or its first message. A step
  // without an event follows the last one before it.
  async #momentOfStep([place, at, id, node]) {
    const { parts, steps, names } = this.#lead.run;
    const time = Number(at);
    const turn = { place: place.slice(0, -node.length) + encodeURIComponent(node), node, hasEvent: false };
    const first = steps ? await parts.from(time) : 0;
    for (let step = first; (await this.#lead.timeOf(step)) === time; step++) {
      const isOwn = (arrow) => (id ? arrow.id === Number(id) && arrow.ended === step : arrow.sent === step && names[arrow.src] === node);
      if ((await parts.at(step)).some(isOwn)) return { ...(await this.#momentOf(step)), turn: { ...turn, hasEvent: true } };
    }
    return { time, at: this.#films.map(() => first - 1), turn };
  }

  // Returns the next moment, or null at the end.
  async #next() {
    const films = this.#films;
    if (!this.#lead.run.steps) return this.#momentOfOperation(this.operation && this.operations.beside(this.operation, 1));
    if (this.operation && this.step < 0) return this.#momentFrom(this.time);
    const steps = films.map(({ at, run }) => run.parts.nearest(at + 1));
    const times = await Promise.all(films.map((film, i) => film.timeOf(steps[i])));
    const time = Math.min(...times);
    return time === Infinity ? null : { time, at: films.map(({ at }, i) => (times[i] === time ? steps[i] : at)) };
  }

  // Returns the previous moment, or null at the start. The run with the latest event goes back.
  async #previous() {
    const films = this.#films;
    if (!this.#lead.run.steps) return this.#momentOfOperation(this.operation && this.operations.beside(this.operation, -1));
    if (this.operation && this.step < 0) return this.#momentFrom(this.time);
    const times = await Promise.all(films.map((film) => film.timeOf(film.at)));
    const at = films.map(({ at, run }, i) => (times[i] === Math.max(...times) ? run.parts.nearest(at - 1, -1) : at));
    const before = await Promise.all(films.map((film, i) => film.timeOf(at[i])));
    return Math.max(...before) === -Infinity ? null : { time: Math.max(...before), at };
  }

  #enter({ time, at, operation = null, turn = null }) {
    this.#selectedStep = turn;
    Object.assign(this, { time, operation });
    this.#films.forEach((film, i) => (film.at = at[i]));
  }

  // Shows the current moment in all panes.
  #render() {
    this.#find(".notice").textContent = "";
    this.#films.forEach((film) => film.inspect(this.time, this.#chosen, this.#selectedStep));
    this.#lead.inspector.showOperation(this.operation);
    this.#animate();
    this.dispatchEvent(new Event("select"));
  }

  // Shows the clock and the clusters at this share of the time to the next moment.
  #animate(next = null, share = 0) {
    const time = next ? this.time + (next.time - this.time) * share : this.time;
    const isFiltered = this.#find(".only-followed input")?.checked;
    this.#films.forEach((film, i) => film.show(next ? film.at + Math.min(next.at[i] - film.at, 1) * share : film.at, time, isFiltered));
    const letter = (i) => (this.#films.length > 1 ? `${"AB"[i]}: ` : "");
    const faults = new Set(this.#films.flatMap((film, i) => film.faults(time).map(({ kind }) => letter(i) + kind)));
    const position = this.step < 0 && this.operation ? `operation ${this.operation.index}` : `event ${count(Math.max(this.step, 0))} of ${count(this.#lead.run.steps)}`;
    const text = [moment(time), position, ...faults].join(" · ");
    if (this.#find(".now").value !== text) this.#find(".now").value = text;
    this.#find(".timeline").setAttribute("aria-valuetext", text);
    this.timeline.show(time);
  }

  #fail(error) {
    this.pause();
    this.#find(".now").value = error.message;
    this.#lead.inspector.showError(error.message);
  }

  // Moves to the moment that a promise brings, if any.
  async #go(finding, isRemembered = true) {
    this.pause();
    clearTimeout(this.#resting);
    const ticket = ++this.#turn;
    try {
      const target = await finding;
      if (ticket !== this.#turn) return;
      if (target) this.#enter(target);
      await Promise.all(this.#films.map((film) => film.load()));
    } catch (error) {
      return this.#fail(error);
    }
    if (ticket !== this.#turn) return;
    this.#render();
    if (isRemembered) this.#rest();
  }

  // Browsers limit how often the address changes.
  #rest() {
    clearTimeout(this.#resting);
    this.#resting = setTimeout(() => this.dispatchEvent(new Event("rest")), 300);
  }

  // Selects an event of a run.
  look(step, film = this.#lead) {
    return this.#go(film === this.#lead ? this.#momentNear(step) : this.#momentOf(step, film));
  }

  // Selects the event that is closest to a time.
  lookNear(time) {
    const closest = async () => {
      const after = await this.#momentFrom(time);
      const { parts, steps } = this.#lead.run;
      const step = after?.at[this.#films.indexOf(this.#lead)];
      if (!steps || step === 0 || after.time < time) return after;
      const isOfLead = (await this.#lead.timeOf(step)) === after.time;
      const before = await this.#momentOf(isOfLead ? parts.nearest(step - 1, -1) : step);
      return time - before.time < after.time - time ? before : after;
    };
    return this.#go(closest());
  }

  select(operation) {
    return this.#go(this.#momentOfOperation(operation));
  }

  stepOn(direction) {
    return this.#go(direction > 0 ? this.#next() : this.#previous());
  }

  // Shows the state of this node for all events. The same name again, or null, returns to the node of each event.
  choose(name) {
    this.#chosen = this.#chosen === name ? null : name;
    this.#render();
    this.#rest();
  }

  pause() {
    this.#isPlaying = false;
    this.#find("[name=play]").textContent = "Play";
  }

  toggle() {
    if (this.#isPlaying) this.pause();
    else this.#play().catch((error) => this.#fail(error));
  }

  async #play() {
    this.#isPlaying = true;
    this.#find("[name=play]").textContent = "Pause";
    const ticket = ++this.#turn;
    const isCurrent = () => this.#isPlaying && ticket === this.#turn;
    // Browsers draw few or no frames of a hidden page.
    const frame = () => new Promise((resolve) => {
      requestAnimationFrame(() => resolve(performance.now()));
      setTimeout(() => resolve(performance.now()), 100);
    });
    const [shortest, longest] = Player.PAUSE;
    // At the end, the run starts again.
    let next = (await this.#next()) ?? (await this.#momentNear(0));
    // `passed` is the playing time since the last event, in ms.
    for (let passed = 0, before = performance.now(); next && isCurrent(); ) {
      const stamp = await frame();
      passed += Math.min(stamp - before, 100) * Number(this.#find("[name=speed]").value);
      before = stamp;
      const length = () => Math.min(Math.max((next.time - this.time) / 1e6, shortest), longest);
      let hasMoved = false;
      while (next && isCurrent() && passed >= length()) {
        passed -= length();
        this.#enter(next);
        hasMoved = true;
        next = await this.#next();
      }
      await Promise.all(this.#films.map((film) => film.load()));
      if (ticket !== this.#turn) return;
      if (hasMoved) this.#render();
      if (next && next.time >= this.time) this.#animate(next, Math.min(passed / length(), 1));
    }
    if (ticket !== this.#turn) return;
    this.pause();
    this.#rest();
  }

  // Returns the action of a key, if it has one.
  actionOf({ key, shiftKey }) {
    const across = (end) => () => {
      const step = this.#lead.endOfMessage(end);
      if (Number.isInteger(step)) this.look(step);
    };
    return {
      " ": () => this.toggle(),
      ArrowRight: shiftKey ? across("ended") : () => this.stepOn(1),
      ArrowLeft: shiftKey ? across("sent") : () => this.stepOn(-1),
      Home: () => this.look(0),
      End: () => this.#go(this.#lastMoment()),
      "+": () => this.timeline.zoomBy(2),
      "-": () => this.timeline.zoomBy(1 / 2),
      0: () => this.timeline.showWhole(),
    }[key];
  }

  // Follows a value in all runs. `isLed` also selects the first message with the value. Returns whether one has it.
  async #follow(value, isLed) {
    const films = this.#films;
    const ticket = ++this.#following;
    this.#find(".follow input").value = this.#followed = value;
    this.#find(".only-followed").hidden = !value;
    this.#find(".only-followed span").textContent = `Show only messages with ${value}`;
    const begins = await Promise.all(films.map((film) => film.follow(value)));
    if (ticket !== this.#following) return true;
    const times = await Promise.all(films.map((film, i) => film.timeOf(begins[i])));
    const first = times.indexOf(Math.min(...times));
    if (isLed && times[first] < Infinity) await this.#go(this.#momentOf(begins[first], films[first]), false);
    else this.#animate();
    this.dispatchEvent(new Event("follow"));
    return times[first] < Infinity;
  }

  // The value that the page follows unless the user chooses another one.
  get #usualValue() {
    return this.#films.map(({ run }) => Journey.usual(run.scene)).find(Boolean) ?? "";
  }

  // Writes the whole selection into the address. `further` has the names and values of other panes.
  remember(further = []) {
    const query = new URLSearchParams(further);
    if (this.#followed !== this.#usualValue) query.set("follow", this.#followed);
    if (this.#chosen) query.set("node", this.#chosen);
    window.history.replaceState({ isWhole: true }, "", `#${this.place}${query.size ? `?${query}` : ""}`);
  }

  // Selects what the address names: #moment-1234 or #event-1234 for an event, #time-500000 for a time in ns, #op-12 for
  // an operation, #step-500000-7-n1 for a step, or #follow-42 for a value. A link changes only what it names. Returns whether it named a moment.
  async recall({ name, query, isWhole } = readAddress()) {
    const [, what, which] = /^(moment|event|time|op|step|follow)-(.*)/s.exec(name) ?? [];
    const number = /^-?\d+$/.test(which) ? Number(which) : NaN;
    const { scene, names } = this.#lead.run;
    if (isWhole) this.#chosen = names.includes(query.get("node")) ? query.get("node") : what ? null : scene.opening_at?.node ?? null;

    const step = /^step-(-?\d+)-(\d*)-(.+)/s.exec(name);
    // The link of a step names its node.
    if (step && !isWhole) this.#chosen = null;

    let isKnown = what === "step" ? names.includes(step?.[3]) : !Number.isNaN(number);
    if (what === "op" && !this.operations.find(number)) await this.#loaded;
    if (what === "follow") isKnown = Boolean(this.#find(".follow")) && (await this.#follow(which, true));
    else if (what === "op") isKnown = Boolean(this.operations.find(number));
    if (what ? !isKnown : isWhole) await this.#go(this.#decisive(), false);
    else if (what === "op") await this.#go(this.#momentOfOperation(this.operations.find(number)), false);
    else if (what === "step") await this.#go(this.#momentOfStep(step), false);
    else if (what === "time") await this.#go(this.#momentFrom(number), false);
    else if (what && what !== "follow") await this.#go(this.#momentNear(number), false);
    if (what && !isKnown) {
      const kind = { op: "operation", follow: "message with the value", step: "step", time: "time" }[what] ?? "event";
      this.#find(".notice").textContent = `This page has no ${kind} ${which}, so it shows the moment at which it usually opens.`;
    }

    const value = query.get("follow") ?? this.#usualValue;
    if (isWhole && what !== "follow" && value !== this.#followed && this.#find(".follow")) await this.#follow(value, false);
    return Boolean(what);
  }

  // Returns the moment that decided the run, or in which two runs first differ.
  #decisive() {
    const { conflict, opening, opening_at } = this.#lead.run.scene;
    const difference = this.#differences.get(this.#lead);
    const operation = this.#films.length === 1 && this.operations.find(conflict?.[0]);
    if (difference < Infinity) return this.#momentNear(difference);
    if (operation) return this.#momentOfOperation(operation);
    return opening_at ? this.#momentFrom(opening_at.time) : this.#momentNear(opening ?? 0);
  }

  // Shows the selection in the page's address or, without one, the decisive moment.
  async open() {
    try {
      const { scene, failure, names } = this.#lead.run;
      this.end = Math.max(...this.#films.map((film) => film.run.scene.end));
      this.timeline.open(this.end, this.#films.length === 1 && scene.zoom);
      if (this.#differences.get(this.#lead) < Infinity) await this.#markDifference();
      else this.timeline.mark("cited", scene.marks.map(([step, time]) => ({ step, time })));
      if (failure && this.#films.length === 1) this.timeline.mark("cited failure", [{ ...failure, title: `${names[failure.node]} ${failure.what}` }]);

      if (await this.recall({ ...readAddress(), isWhole: true })) this.timeline.reveal();
      if (!(await this.#loaded)) return;
      this.timeline.draw();
      this.dispatchEvent(new Event("operations"));
    } catch (error) {
      this.#fail(error);
    }
  }

  // Marks only the messages in which the runs first differ.
  async #markDifference() {
    for (const [film, step] of this.#differences) {
      const [arrow] = step < film.run.steps ? await film.run.parts.at(step) : [];
      film.cited = new Map(arrow && [[arrow.id, step]]);
    }
    const step = this.#differences.get(this.#lead);
    this.timeline.mark("cited", [{ step, time: await this.#lead.timeOf(step) }]);
  }
}

// Performs the action that `actionOf` returns for a pressed key, unless the key belongs to a control.
function onKeys(actionOf) {
  document.addEventListener("keydown", (pressed) => {
    const { key, target, altKey, ctrlKey, metaKey, defaultPrevented } = pressed;
    const controls = key === " " ? "input, select, button, summary" : "input:not([type=checkbox]), select";
    if (altKey || ctrlKey || metaKey || defaultPrevented || target.closest?.(controls)) return;
    const act = actionOf(pressed);
    if (!act) return;
    pressed.preventDefault();
    act();
  });
}

// Returns the parts of the address. It has the whole selection if it is empty, if the page wrote it, or if it has a
// query, which no link in the page has.
function readAddress() {
  const [, name, query] = /^#?([^?]*)\??(.*)/s.exec(location.hash);
  // Unlike `decodeURIComponent`, this accepts a stray percent sign.
  const decoded = new URLSearchParams(`name=${name.replaceAll("+", "%2B").replaceAll("&", "%26")}`).get("name");
  return { name: decoded, query: new URLSearchParams(query), isWhole: !name || Boolean(query || window.history.state?.isWhole) };
}

// Calls a function when the address changes, and when the user clicks a link to the current address.
function onAddress(recall) {
  window.addEventListener("hashchange", recall);
  document.addEventListener("click", ({ target }) => target.closest("a")?.getAttribute("href") === location.hash && recall());
}
