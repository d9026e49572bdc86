// One run in the player: its cluster, the value that it follows, and the details of the moment.

class Film {
  // The index of the last event that has happened; -1 before the first one.
  at = -1;
  // The marked messages, with the events of their sending.
  cited;
  // The node whose state is shown.
  node = null;
  inspector;
  #stage;
  #followed;
  #player;
  // The arrows near the event, and those of the event itself.
  #arrows = [];
  #event = [];
  #journey = null;

  // A run without messages has no `picture` and no box `followed`.
  constructor(run, { picture, followed, inspector }, player) {
    this.run = run;
    this.cited = run.cited;
    this.#followed = followed;
    this.#player = player;
    this.inspector = new Inspector(inspector, run, (name) => player.choose(name));
    const open = (arrow) => {
      player.pause();
      this.inspector.showEvent([arrow], arrow.sent);
    };
    this.#stage = picture && new Stage(picture, run, (name) => player.choose(name), open);
  }

  // Returns the time of an event: -Infinity before the first one, Infinity after the last one.
  async timeOf(step) {
    if (step < 0) return -Infinity;
    return step < this.run.steps ? this.run.parts.time(step) : Infinity;
  }

  async load() {
    const { parts, steps } = this.run;
    if (!steps) return;
    const { at } = this;
    const loaded = await Promise.all([parts.near(Math.max(at, 0)), at >= 0 && at < steps ? parts.at(at) : []]);
    if (at === this.at) [this.#arrows, this.#event] = loaded;
  }

  // Returns the faults at a time.
  faults(time) {
    return this.run.scene.faults.filter((fault) => fault.start <= time && time <= (fault.stop ?? Infinity));
  }

  // Returns whether a message has the followed value, or undefined without such a value.
  carries(arrow) {
    return this.#journey?.carries(arrow);
  }

  // Returns the other end of the event's message: its `sent` or its `ended`.
  endOfMessage(end) {
    return this.#event[0]?.[end];
  }

  // Returns the node at which the event happened. For an event of a client or a service, that is the
  // node at the other end.
  #nodeOfEvent() {
    const [arrow] = this.#event;
    if (!arrow) return null;
    const { names, kinds } = this.run;
    const ends = arrow.sent === this.at ? [arrow.src, arrow.dest] : [arrow.dest, arrow.src];
    return names[ends.find((index) => kinds[index] === "node")] ?? null;
  }

  // Shows the details of the event at this time. `chosen` is the node that the user has picked, if any.
  // `turn` is the selected step of a node, if any.
  inspect(time, chosen, turn) {
    this.node = chosen ?? turn?.node ?? this.#nodeOfEvent();
    const event = turn?.hasEvent === false ? [] : this.#event;
    this.inspector.showEvent(event, this.at);
    this.inspector.showChangedFields(this.node, time, this.node === this.#nodeOfEvent() ? event[0] : undefined, this.at);
    this.inspector.showNode(this.node, chosen !== null, this.#arrows, this.at, time, this.faults(time));
  }

  // Shows the cluster at a time, and the messages at a position: the index of an event, with the share of
  // the way to the next one. `isFiltered` hides the messages without the followed value.
  show(position, time, isFiltered) {
    const shown = this.#journey && isFiltered ? this.#arrows.filter((arrow) => this.#journey.carries(arrow)) : this.#arrows;
    this.#stage?.show(shown, position, time, this.faults(time), { cited: this.cited, chosen: this.node, informed: this.#journey?.at(time) });
  }

  // Follows a value, or none for an empty text. Returns the event with which its journey begins, or
  // Infinity.
  async follow(wanted) {
    const [output, figure] = ["output", ".journey"].map((selector) => this.#followed.querySelector(selector));
    this.#journey = null;
    output.value = "";
    figure.hidden = true;
    if (!wanted) return Infinity;
    const { run } = this;
    const hasValue = matcher(Journey.read(wanted)[0]);
    const begun = run.scene.operations.find((operation) => hasValue({ body: `${operation[3]} ${operation[11] ?? ""}` }));
    try {
      const journey = await Journey.of(wanted, run, run.scene, begun?.[4], (progress) => (output.value = progress));
      output.replaceChildren(journey.summary(), ...journey.choices());
      figure.hidden = false;
      figure.replaceChildren(journey.draw(figure.clientWidth, wanted === Journey.usual(run.scene) ? run.scene.lacking : null, (step) => this.#player.look(step, this)));
      this.#journey = journey;
      return journey.begin;
    } catch (error) {
      output.value = error.message;
      return Infinity;
    }
  }
}
