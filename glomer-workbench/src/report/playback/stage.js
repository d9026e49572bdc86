// The cluster at one moment: nodes on a circle, clients outside of it, services at its centre.

const STAGE = { width: 640, height: 540, radius: 185, clients: 255 };
// Messages have labels while no more than these are in flight.
const LABELLED = 8;
// The cross of a dropped message stays for so many events.
const CROSS_EVENTS = 6;
// More partitioned links than these are drawn as a haze.
const CLEAR_CUTS = 12;
// Radius of a service.
const SERVICE = 26;

class Stage {
  #names;
  #letter;
  #kinds;
  #open;
  #positions = new Map();
  #home = new Map();
  #nodes;
  #size;
  #moving = svg("g");
  #cuts = svg("g", { class: "cuts" });

  // `choose` is called with the name of a node that the reader clicks, `open` with a message.
  constructor(into, run, choose, open) {
    const { names, kinds } = run;
    this.#open = open;
    this.#names = names;
    this.#kinds = kinds;
    const { width, height, radius } = STAGE;
    // The style sheet enlarges the text on narrow pages.
    this.#letter = (LETTER * parseFloat(getComputedStyle(into).fontSize)) / 11;
    into.setAttribute("viewBox", `0 0 ${width} ${height}`);
    const of = (kind) => names.filter((_, index) => kinds[index] === kind);
    const [nodes, services] = [of("node"), of("service")];
    const around = (i, count, r) => {
      const angle = (2 * Math.PI * i) / Math.max(count, 1) - Math.PI / 2;
      return [width / 2 + r * Math.cos(angle), height / 2 + r * Math.sin(angle)];
    };
    nodes.forEach((name, i) => this.#positions.set(name, around(i, nodes.length, nodes.length === 1 ? 0 : radius)));
    services.forEach((name, i) => this.#positions.set(name, around(i, services.length, services.length === 1 ? 0 : 50)));
    const size = Math.max(Math.min(26, (radius * 2.4) / Math.max(nodes.length, 1)), 5);
    this.#size = Math.max(size, services.length ? SERVICE : 0);
    this.#nodes = new Map([...nodes, ...services].map((name) => {
      const [x, y] = this.#positions.get(name);
      const group = svg("g", { class: nodes.includes(name) ? "node" : "service", transform: `translate(${x} ${y})` },
        svg("title", {}, name),
        svg("circle", { r: nodes.includes(name) ? size : SERVICE }),
        ...(size >= 9 || services.includes(name) ? [svg("text", { y: 4 }, name)] : []),
        svg("text", { class: "condition", y: size + 15 }),
      );
      group.addEventListener("click", () => choose(name));
      return [name, group];
    }));
    into.replaceChildren(this.#cuts, ...this.#nodes.values(), this.#moving);
  }

  // A client is drawn outside, behind the node that it asks.
  #position(name, other) {
    const fixed = this.#positions.get(name);
    if (fixed) return fixed;
    if (!this.#home.has(name)) {
      const [x, y] = this.#positions.get(other) ?? [STAGE.width / 2, 0];
      const [dx, dy] = [x - STAGE.width / 2, y - STAGE.height / 2];
      const length = Math.hypot(dx, dy) || 1;
      const out = STAGE.clients / length;
      this.#home.set(name, length === 1 ? [STAGE.width / 2, 24] : [STAGE.width / 2 + dx * out, STAGE.height / 2 + dy * out]);
    }
    return this.#home.get(name);
  }

  // Shows the messages of `arrows` that are in flight at the position `at`, a number of events
  // with a fraction, and the time `time`; the faults at work; and the chosen node.
  show(arrows, at, time, faults, { cited, chosen, informed }) {
    const flying = arrows.filter((arrow) => {
      if (!isMessage(arrow)) return false;
      const ended = arrow.ended ?? arrow.sent + CROSS_EVENTS;
      // A marked message is seen to arrive.
      return arrow.sent <= at && at < ended + (isLost(arrow) ? CROSS_EVENTS : cited.has(arrow.id) ? 1 : 0);
    });
    // Marked messages are drawn last, and have their labels first.
    flying.sort((a, b) => cited.has(b.id) - cited.has(a.id));
    // Labels keep clear of the nodes, the names of their faults, and one another.
    const size = this.#size + 2;
    const conditions = Map.groupBy(faults.flatMap(({ struck }) => struck), ([name]) => name);
    const taken = [...this.#positions].map(([name, [x, y]]) =>
      ({ left: x - size, right: x + size, top: y - size, bottom: y + size + (conditions.has(name) ? 18 : 0) }));
    const drawn = flying.map((arrow) => this.#message(arrow, at, time, cited, flying.length <= LABELLED, taken));
    this.#moving.replaceChildren(...drawn.reverse());
    this.#showFaults(faults, conditions);
    for (const [name, group] of this.#nodes) {
      group.classList.toggle("chosen", name === chosen);
      group.classList.toggle("informed", informed?.has(name) ?? false);
    }
  }

  // Returns the ends of the line between two participants, outside their circles.
  #between(src, dest) {
    const [from, to] = [this.#position(src, dest), this.#position(dest, src)];
    const [dx, dy] = [to[0] - from[0], to[1] - from[1]];
    const length = Math.hypot(dx, dy);
    if (length === 0) return [0, 0].map(() => [from[0], from[1] - this.#size - 7]);
    const rim = (name) => (this.#positions.has(name) ? Math.min((this.#size + 7) / length, 0.5) : 0);
    return [rim(src), 1 - rim(dest)].map((share) => [from[0] + dx * share, from[1] + dy * share]);
  }

  // Returns the label of a message at a point, in the first free position around it, if there is one.
  // `taken` has the boxes that labels must not cover, and gets that of the label.
  #label(text, x, y, taken) {
    const [width, height] = [text.length * this.#letter, 2.3 * this.#letter];
    const lefts = [x + 9, x - 9 - width, x - width / 2];
    const tops = [0, 1, 2].flatMap((rows) => [y - 6 - (rows + 1) * height, y + 6 + rows * height]);
    const boxes = tops.flatMap((top) => lefts.map((left) => ({ left, right: left + width, top, bottom: top + height })));
    const isFree = (box) => box.left >= 0 && box.right <= STAGE.width && box.top >= 0 && box.bottom <= STAGE.height
      && !taken.some((other) => box.left < other.right && other.left < box.right && box.top < other.bottom && other.top < box.bottom);
    const box = boxes.find(isFree);
    if (!box) return [];
    taken.push(box);
    return [svg("text", { x: box.left, y: box.top + 0.78 * height }, text)];
  }

  #message(arrow, at, time, cited, isLabelled, taken) {
    const [src, dest] = [this.#names[arrow.src], this.#names[arrow.dest]];
    const [from, to] = this.#between(src, dest);
    // By time, and by events where a message takes none.
    const share = arrow.ended === null ? at - arrow.sent
      : arrow.endedAt > arrow.sentAt ? (time - arrow.sentAt) / (arrow.endedAt - arrow.sentAt)
      : (at - arrow.sent) / Math.max(arrow.ended - arrow.sent, 1);
    const reach = isLost(arrow) ? 0.5 : 1;
    const done = Math.min(Math.max(share, 0), 1) * reach;
    const [x, y] = [from[0] + (to[0] - from[0]) * done, from[1] + (to[1] - from[1]) * done];
    const hasDied = isLost(arrow) && arrow.ended !== null && at >= arrow.ended;
    const isClients = [arrow.src, arrow.dest].some((index) => this.#kinds[index] === "client");
    const [kind, text] = saying(arrow);
    const sort = kind === "error" ? "error" : isClients ? "client" : "server";
    const flight = svg("g", { class: `flight ${sort}${cited.has(arrow.id) ? " cited" : ""}${hasDied ? " dropped" : ""}`, "data-sent": arrow.sent },
      svg("title", {}, `${way(arrow, this.#names)}\n${shorten(arrow.body, TOOLTIP)}`),
      svg("line", { x1: from[0], y1: from[1], x2: x, y2: y }),
      hasDied
        ? svg("path", { d: `M${x - 6} ${y - 6}l12 12M${x + 6} ${y - 6}l-12 12` })
        : svg("circle", { cx: x, cy: y, r: 5 }),
      ...(isLabelled || cited.has(arrow.id) ? this.#label(shorten(text, 28), x, y, taken) : []),
    );
    flight.addEventListener("click", () => this.#open(arrow));
    return flight;
  }

  // Returns a line for each link that these entries of faults block. A link that is blocked in one direction has an
  // arrowhead at its receiver.
  #links(entries, kind) {
    const blocked = new Map(entries.flatMap(([dest, sources]) => sources.map((src) => [`${src} ${dest}`, [src, dest]])));
    return [...blocked.values()].flatMap(([src, dest]) => {
      const isMutual = blocked.has(`${dest} ${src}`);
      if ((isMutual && src > dest) || !this.#positions.has(src) || !this.#positions.has(dest)) return [];
      const [[x1, y1], [x2, y2]] = this.#between(src, dest);
      const angle = (Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI;
      const head = isMutual ? [] : [svg("path", { d: "M0 0l-14 6v-12z", transform: `translate(${x2} ${y2}) rotate(${angle})` })];
      const title = `Messages ${isMutual ? `between ${src} and` : `from ${src} to`} ${dest} are ${kind}`;
      return [svg("g", { class: kind }, svg("title", {}, title), svg("line", { x1, y1, x2, y2 }), ...head)];
    });
  }

  // Draws the blocked links, and names the conditions of each node that faults affect.
  #showFaults(faults, conditions) {
    const lines = [
      ...this.#links(faults.flatMap(({ cuts }) => cuts), "dropped"),
      ...this.#links(faults.flatMap(({ holds = [] }) => holds), "held"),
    ];
    this.#cuts.classList.toggle("haze", lines.length > CLEAR_CUTS);
    this.#cuts.replaceChildren(...lines);
    for (const [name, group] of this.#nodes) {
      const own = new Set(conditions.get(name)?.map(([, condition]) => condition));
      group.classList.toggle("down", own.has("killed") || own.has("wiped"));
      group.classList.toggle("paused", own.has("paused"));
      group.querySelector(".condition").textContent = [...own].join(", ");
    }
  }
}
