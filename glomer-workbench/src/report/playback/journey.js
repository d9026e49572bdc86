// One value's journey: when each node first learned of it, and from whom.

const ROWS = 22;
// Width of the names at the left, and of the times at the right.
const [NAMES, TIMES] = [40, 128];
// Dropped messages to a node that lacks the value: so many are shown.
const DROPS = 3;
// So many keys of a value have a link.
const KEYS = 12;
// With more nodes, the picture is higher than its pane.
const FITTING_ROWS = 8;
// The cross of a dropped message stands so far before the row of its receiver.
const BEFORE_ROW = 8;

class Journey {
  #wanted;
  // The key of the value, or undefined for all keys. Operations wrote the value to `#keys`.
  #key;
  #keys;
  #hasText;
  #fields;
  // The numbers of the messages with the value, if its trail knows them.
  #carriers;
  #carrying = new WeakMap();
  #run;
  #nodes;
  // The first delivery to each node, and the messages to it that were dropped before.
  #learned = new Map();
  #drops = new Map();

  // Follows a value from a time on, and says how far it has come.
  static async of(wanted, run, scene, from, progress) {
    const journey = new Journey(wanted, run, scene);
    await journey.#follow(from, progress);
    return journey;
  }

  // Returns what the page follows at first: `42`, or `42 of key 7` if several keys have that value.
  static usual({ follow, key, keys }) {
    const plain = key?.replace(/^"(.*)"$/s, "$1");
    return key && Object.hasOwn(keys, follow) ? `${follow} of key ${plain}` : follow;
  }

  // Returns the value and the key in such a text.
  static read(wanted) {
    const [, value = wanted, key] = /^(.+?) of key "?(.+?)"?$/s.exec(wanted) ?? [];
    return [value, key];
  }

  constructor(wanted, run, scene) {
    const { fields, carriers, keys } = scene;
    this.#carriers = carriers && String(Journey.read(wanted)) === String(Journey.read(Journey.usual(scene) ?? "")) ? new Set(carriers) : null;
    [this.#wanted, this.#key] = Journey.read(wanted);
    this.#keys = Object.hasOwn(keys, this.#wanted) ? keys[this.#wanted] : [];
    this.#hasText = matcher(this.#wanted);
    this.#fields = { ...fields, counting: new Set(fields.counting) };
    this.#run = run;
    this.#nodes = run.names.filter((_, index) => run.kinds[index] === "node");
  }

  // Whether a message has the value.
  carries(arrow) {
    if (this.#carriers) return isMessage(arrow) && this.#carriers.has(arrow.id);
    if (!this.#carrying.has(arrow)) {
      this.#carrying.set(arrow, isMessage(arrow) && this.#hasText(arrow) && holds(arrow.body, this.#wanted, this.#fields, this.#key, this.#keys));
    }
    return this.#carrying.get(arrow);
  }

  async #follow(from, progress) {
    const { names, parts, steps } = this.#run;
    for await (const [start, part] of parts.all(0, this.#wanted)) {
      const times = part.findLast((arrows) => arrows.length)?.[0];
      if (from !== undefined && times && Math.max(times.sentAt, times.endedAt ?? 0) < from) continue;
      progress(`searching, ${Math.round((100 * start) / steps)} %`);
      for (const [i, arrows] of part.entries()) {
        for (const arrow of arrows) {
          const dest = names[arrow.dest];
          if (arrow.ended !== start + i || this.#learned.has(dest) || !this.#nodes.includes(dest)) continue;
          if (!this.carries(arrow)) continue;
          if (isLost(arrow)) {
            const drops = this.#drops.get(dest) ?? [];
            this.#drops.set(dest, [...drops, arrow]);
          } else if (arrow.fate === "received") {
            this.#learned.set(dest, arrow);
          }
        }
      }
      if (this.#learned.size === this.#nodes.length) break;
    }
  }

  // The nodes that know the value at a time.
  at(time) {
    return new Set([...this.#learned].filter(([, arrow]) => arrow.endedAt <= time).map(([name]) => name));
  }

  // The event with which it begins.
  get begin() {
    return Math.min(...[...this.#learned.values(), ...[...this.#drops.values()].flat()].map(({ sent }) => sent));
  }

  summary() {
    const never = this.#nodes.filter((name) => !this.#learned.has(name));
    if (!never.length) return `all ${this.#nodes.length} nodes learned of it`;
    const dropped = [...this.#drops.values()].flat().length;
    const found = never.length < this.#nodes.length ? `${this.#learned.size} of ${this.#nodes.length} nodes learned of it; ${new Intl.ListFormat("en-GB").format(never)} never did`
      : dropped ? `no node learned of it; ${dropped} message${dropped === 1 ? " was" : "s were"} dropped`
      : `no message to a node has the value ${this.#wanted}${this.#key === undefined ? "" : ` of key ${this.#key}`}`;
    return found + (this.#run.parts.isWhole ? "" : ", as far as the page has the messages");
  }

  // Returns a note with a link for each key, if the journey mixes equal values of several keys.
  choices() {
    if (this.#key !== undefined || !this.#keys.length) return [];
    const keys = this.#keys.toSorted(new Intl.Collator("en", { numeric: true }).compare).slice(0, KEYS);
    const links = keys.flatMap((key) => [" ", link(key, `#follow-${encodeURIComponent(`${this.#wanted} of key ${key}`)}`)]);
    return [`. This counts the value in all ${this.#keys.length} keys that have it. Follow one key:`, ...links, this.#keys.length > KEYS ? " …" : ""];
  }

  // A picture: a row for each node, in the order in which they learned of the value; arrows lead
  // from who sent it first. `lacking` is the node that the explanation names, if any. `choose` is called
  // with the step of an arrow that is clicked.
  draw(room, lacking, choose) {
    const { names } = this.#run;
    // In a high picture, that node comes first, to be in sight.
    const rank = (name) => (name === lacking && this.#nodes.length > FITTING_ROWS ? -1 : this.#learned.get(name)?.ended ?? Infinity);
    const nodes = [...this.#nodes].sort((a, b) => rank(a) - rank(b));
    const drops = nodes.flatMap((name) => (this.#drops.get(name) ?? []).slice(0, DROPS));
    const arrows = [...this.#learned.values(), ...drops];
    // A column for each event: also messages that take no time have a length.
    const events = [...new Set(arrows.flatMap(({ sent, ended }) => [sent, ended]))].sort((a, b) => a - b);
    const width = Math.max(room, NAMES + TIMES + 60);
    const height = nodes.length * ROWS + 12;
    const x = (step) => NAMES + 6 + ((width - NAMES - TIMES - 20) * events.indexOf(step)) / Math.max(events.length - 1, 1);
    const y = (name) => nodes.indexOf(name) * ROWS + 18;
    const rows = nodes.flatMap((name) => {
      const first = this.#learned.get(name);
      const missed = this.#drops.get(name)?.length ?? 0;
      const said = first ? `${moment(first.endedAt)}, from ${names[first.src]}` : "never" + (missed ? `; ${missed} dropped` : "");
      return [
        svg("line", { class: "row", x1: NAMES, x2: width - TIMES - 6, y1: y(name), y2: y(name) }),
        ...(first ? [svg("line", { class: "informed", x1: x(first.ended), x2: width - TIMES - 6, y1: y(name), y2: y(name) })] : []),
        svg("text", { class: first ? "name" : "name never", x: 6, y: y(name) + 4 }, name),
        svg("text", { class: first ? "said" : "said never", x: width - TIMES, y: y(name) + 4 }, said),
      ];
    });
    const lines = arrows.map((arrow) => {
      const [from, to] = [y(names[arrow.src]), y(names[arrow.dest])];
      const lost = isLost(arrow);
      const isClients = Number.isNaN(from) || !this.#nodes.includes(names[arrow.src]);
      const [x1, y1] = [x(arrow.sent), isClients ? to - 12 : from];
      const reach = lost ? 1 - BEFORE_ROW / Math.abs(to - y1) : 1;
      const [x2, y2] = [x1 + (x(arrow.ended) - x1) * reach, y1 + (to - y1) * reach];
      const line = svg("g", { class: `delivery${lost ? " dropped" : ""}${isClients ? " client" : ""}`, "data-sent": arrow.sent },
        svg("title", {}, `${way(arrow, names)}\n${shorten(arrow.body, TOOLTIP)}`),
        svg("path", { class: "reach", d: `M${x1} ${y1}L${x2} ${y2}` }),
        svg("path", { d: `M${x1} ${y1}L${x2} ${y2}` }),
        lost ? svg("path", { d: `M${x2 - 4} ${y2 - 4}l8 8M${x2 + 4} ${y2 - 4}l-8 8` }) : svg("circle", { cx: x2, cy: y2, r: 3.5 }),
      );
      line.addEventListener("click", () => choose(arrow.sent));
      return line;
    });
    return svg("svg", { class: "way", width, height, viewBox: `0 0 ${width} ${height}` }, ...rows, ...lines);
  }
}

// Whether a body has this value in a field that holds values: one that the workload names or, in
// messages of other types, one that does not count something. Of a body that was truncated, its text
// decides. With a `key`, the value does not count under the other `keys`.
function holds(body, wanted, { named, counting, asking }, key, keys) {
  if (/^[\w-]+[ :=]+\S+$/.test(wanted)) return true;
  let parsed;
  try {
    parsed = JSON.parse(body);
  } catch {
    return true;
  }
  const isWanted = (value) => String(value) === wanted;
  const isNumber = (key) => /^-?\d+$/.test(key);
  const anywhere = (value) =>
    value && typeof value === "object"
      ? Object.entries(value).some(([key, item]) => (!Array.isArray(value) && isNumber(key) && isWanted(key)) || anywhere(item))
      : isWanted(value);
  const along = (value, [step, ...rest]) =>
    step === undefined ? anywhere(value)
    : value !== null && typeof value === "object" && Object.entries(value).some(([key, item]) => (step === "*" || step === key) && along(item, rest));
  const { type, msg_id, in_reply_to, ...all } = parsed;
  const fields = key === undefined ? all : ofKey(all, key, keys) ?? {};
  if (Object.hasOwn(named, type)) return named[type].some((path) => along(fields, path));
  if (asking.includes(type)) return false;
  const within = (value, path, inArray) => {
    if (Array.isArray(value)) {
      const isTuple = inArray && value.length <= 4;
      return value.some((item, i) => within(item, `${path}.${isTuple ? i : ""}`, true));
    }
    if (value && typeof value === "object") {
      return Object.entries(value).some(([key, item]) =>
        isNumber(key)
          ? (isWanted(key) && !counting.has(path)) || within(item, `${path}.`, false)
          : within(item, `${path}.${key}`, false));
    }
    return isWanted(value) && !counting.has(path);
  };
  return Object.entries(fields).some(([name, value]) => within(value, `${type}.${name}`, false));
}

// Returns a part of a body without what belongs to the other `keys`, or null. The outermost key counts: a
// field `key`, the name of a field, or an element of a short array such as ["append", 7, 42].
function ofKey(part, key, keys) {
  if (part === null || typeof part !== "object") return part;
  const isKey = (name) => typeof name !== "object" && (String(name) === key || keys.includes(String(name)));
  const isTuple = Array.isArray(part) && part.length <= 4 && part.some((item) => typeof item !== "number");
  const owner = (isTuple ? part.slice(0, -1) : [part.key ?? null]).find(isKey);
  if (owner !== undefined) return String(owner) === key ? part : null;
  if (Array.isArray(part)) return part.map((item) => ofKey(item, key, keys));
  const entries = Object.entries(part).filter(([name]) => name === key || !isKey(name));
  return Object.fromEntries(entries.map(([name, item]) => [name, name === key ? item : ofKey(item, key, keys)]));
}
