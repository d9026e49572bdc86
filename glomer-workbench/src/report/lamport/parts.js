// The messages of the run, in parts that are loaded when they are needed.

// Each step of the run is an event: the sending of a message, or one of its ends. What a part
// has for a step are the arrows that begin or end there.
class Parts {
  // Of so many parts the steps are kept. The texts of all parts are, once they were loaded.
  static MAX_KEPT = 30;
  // While one part is read, so many after it are loaded.
  static AHEAD = 16;
  // The version of the files that this page reads.
  static VERSION = 3;
  // What files of parts brought, by their addresses.
  static arrived = new Map();
  #starts;
  #steps;
  #first;
  #folder;
  #times;
  #missing;
  #texts = new Map();
  #kept = new Map();
  #around;
  #ofNodes;

  // `starts` are the first steps of the parts, `times` their times, and `missing` the numbers of the
  // parts that a large run leaves out. `steps` is the number of all
  // steps, `first` is the first part, and `folder` leads to the run.
  constructor({ starts, steps, times, missing = [], timers = [], descriptions, crashes = [], failure }, first, folder) {
    const atNode = (sent, node, sentAt, fate, body) => ({ id: null, src: node, dest: node, sent, sentAt, ended: null, endedAt: null, fate, body });
    this.#ofNodes = timers.map(([step, node, time, text]) => atNode(step, node, time, "timer", descriptions[text]));
    for (const [step, node, time, text] of crashes) this.#ofNodes.push(atNode(step, node, time, "crash", text));
    if (failure) this.#ofNodes.push(atNode(failure.step, failure.node, failure.time, "failure", failure.what));
    this.#starts = starts;
    this.#steps = steps;
    this.#times = times;
    this.#missing = new Set(missing);
    this.#folder = folder;
    this.#texts.set(0, Promise.resolve(first));
    this.#first = this.#bySteps(0, first);
  }

  // Whether the page has all messages.
  get isWhole() {
    return this.#missing.size === 0;
  }

  // The steps that the page leaves out, as pairs of the first one and the one after the last.
  get gaps() {
    const gaps = [];
    for (const number of this.#missing) {
      const [first, past] = [this.#starts[number], this.#past(number)];
      if (gaps.at(-1)?.[1] === first) gaps.at(-1)[1] = past;
      else gaps.push([first, past]);
    }
    return gaps;
  }

  #past(number) {
    return this.#starts[number + 1] ?? this.#steps;
  }

  #number(step) {
    return this.#starts.findLastIndex((start) => start <= step);
  }

  // The nearest step in a direction, this one included, that the page has. After the last one, this
  // is the number of steps.
  nearest(step, direction = 1) {
    let number = this.#number(step);
    if (!this.#missing.has(number)) return step;
    while (this.#missing.has(number)) number += direction;
    return direction > 0 ? this.#starts[number] ?? this.#steps : this.#past(number) - 1;
  }

  // The time of a step, or of one shortly before if the page does not have it.
  async time(step) {
    const [arrow] = await this.at(step);
    if (!arrow) return this.#times?.[this.#number(step)] ?? 0;
    return arrow.sent === step ? arrow.sentAt : arrow.endedAt;
  }

  // The arrows that begin or end at a step.
  async at(step) {
    const number = this.#number(step);
    if (this.#missing.has(number)) return [];
    return (await this.#get(number))[step - this.#starts[number]];
  }

  // The arrows that begin or end near a step: those of its part and of the parts beside it.
  near(step) {
    const number = this.#number(step);
    if (this.#around?.number !== number) this.#around = { number, arrows: this.#beside(number) };
    const { arrows } = this.#around;
    // A part that cannot be loaded may be there later.
    arrows.catch(() => (this.#around = undefined));
    return arrows;
  }

  async #beside(number) {
    const beside = [number - 1, number, number + 1];
    const numbers = beside.filter((number) => this.#starts[number] !== undefined && !this.#missing.has(number));
    const parts = await Promise.all(numbers.map((number) => this.#get(number)));
    // An arrow between two parts is in both.
    return [...new Map(parts.flat(2).map((arrow) => [`${arrow.sent}-${arrow.ended}`, arrow])).values()];
  }

  // All parts from that of a step on, one after the other: the first step, and the arrows of each
  // step. Parts without the search string are left out.
  async *all(from = 0, wanted = "") {
    // In bodies that resemble one another, only single words and numbers stay whole.
    const word = /^[\w.-]+$/.test(wanted) ? wanted : "";
    for (const [number, start] of this.#starts.entries()) {
      if (this.#past(number) <= from || this.#missing.has(number)) continue;
      const last = Math.min(number + Parts.AHEAD, this.#starts.length - 1);
      // Whoever comes to a part that cannot be loaded is told.
      for (let ahead = number + 1; ahead <= last; ahead++) {
        if (!this.#missing.has(ahead)) this.#text(ahead).catch(() => {});
      }
      const [, bodies] = await this.#text(number);
      if (bodies.includes(word)) yield [start, await this.#get(number)];
    }
  }

  // The first step at or after a time that the page has. Steps are in the order of time.
  async from(time) {
    const number = this.#times.findLastIndex((start) => start < time);
    if (number < 0) return 0;
    let [low, high] = [this.#starts[number], this.#past(number)];
    if (this.#missing.has(number)) return this.nearest(high);
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((await this.time(middle)) < time) low = middle + 1;
      else high = middle;
    }
    return low < this.#steps ? this.nearest(low) : low;
  }

  async #get(number) {
    if (number === 0) return this.#first;
    const part = this.#kept.get(number) ?? this.#text(number).then((texts) => this.#bySteps(number, texts));
    // The one that was not wanted for the longest time is let go.
    this.#kept.delete(number);
    this.#kept.set(number, part);
    if (this.#kept.size > Parts.MAX_KEPT) this.#kept.delete(this.#kept.keys().next().value);
    return part;
  }

  // What the file of a part has. One that cannot be loaded may be there later.
  #text(number) {
    if (!this.#texts.has(number)) {
      this.#texts.set(number, this.#load(number).catch((error) => {
        this.#texts.delete(number);
        this.#kept.delete(number);
        throw error;
      }));
    }
    return this.#texts.get(number);
  }

  // A page from a disk may not fetch, but run scripts.
  #load(number) {
    return new Promise((resolve, reject) => {
      const script = document.createElement("script");
      script.src = `${this.#folder}messages/${number}.js`;
      script.onload = () => {
        script.remove();
        const { content, version } = Parts.arrived.get(script.src);
        Parts.arrived.delete(script.src);
        if (version === Parts.VERSION) return resolve(content);
        reject(new Error(`${script.src} is written by another version of Glomer. Put back the folder messages that came with this page.`));
      };
      script.onerror = () => {
        script.remove();
        reject(new Error(`${script.src} cannot be loaded: the folder messages belongs beside this page.`));
      };
      document.head.append(script);
    });
  }

  #bySteps(number, content) {
    const first = this.#starts[number];
    const steps = Array.from({ length: this.#past(number) - first }, () => []);
    const arrows = JSON.parse(content[0]);
    const bodies = content[1].split("\n");
    for (const [index, [id, [src, dest], [sent, sentAt], end, fate, text, number]] of arrows.entries()) {
      const [ended, endedAt] = end ?? [null, null];
      if (text) bodies[index] = resembling(bodies, text, bodies[index]);
      const body = bodies[index];
      const arrow = { id, src, dest, sent, sentAt, ended, endedAt, fate, body, number };
      steps[sent - first]?.push(arrow);
      if (ended !== null) steps[ended - first]?.push(arrow);
    }
    for (const event of this.#ofNodes) steps[event.sent - first]?.push(event);
    return steps;
  }
}

// A body that has parts in common with an earlier one: its beginning and end around a string, or
// several, given by offset and length, with a string between each.
function resembling(bodies, [index, ...common], text) {
  const other = bodies[index];
  if (common.length === 2) return other.slice(0, common[0]) + text + other.slice(other.length - common[1]);
  const texts = text.split("\u0001");
  let body = "";
  for (let i = 0; i < common.length; i += 2) {
    body += other.slice(common[i], common[i] + common[i + 1]) + (texts[i / 2] ?? "");
  }
  return body;
}

// What the files of the parts call.
globalThis.part = (number, content, version) => Parts.arrived.set(document.currentScript.src, { content, version });

// A run, as all pictures of its messages have it: that of this page, or one whose data have other
// names and whose files are in a folder. `cited` has the messages of the explanation, with their steps.
function readRun(prefix = "", folder = "") {
  const read = (id) => JSON.parse(document.getElementById(prefix + id)?.textContent ?? null);
  const { marked, ...head } = read("messages-head");
  const parts = new Parts(head, read("messages-part"), folder);
  return { ...head, folder, scene: read("scene"), cited: new Map(marked), parts };
}

// The kinds of ends that a message can have, with words for the reader.
const FATES = {
  received: "received",
  lost: "lost",
  partition: "dropped by a partition",
  down: "lost, since the receiver was down",
  "not received": "never received",
  "in flight": "still in flight at the end",
};

// Whether a message did not arrive.
function isLost(arrow) {
  return arrow.fate !== "received" && arrow.fate !== "in flight" && isMessage(arrow);
}

// A timer that fired, a crash and the failure of a node are arrows without an end, from the node to itself. Their
// bodies describe them.
function isMessage({ fate }) {
  return fate !== "timer" && fate !== "crash" && fate !== "failure";
}

function isTimer({ fate }) {
  return fate === "timer";
}

// The fields of a JSON object as text, a name and a value each, up to where it was truncated. Numbers
// keep all their digits.
function fields(json) {
  const tokens = /"(?:[^"\\]|\\.)*"|[{}[\]:,]|[^\s{}[\]:,"]+/gy;
  const found = [];
  let depth = 0;
  // The name and the value that are being read.
  let field = [];
  tokens.lastIndex = 0;
  for (let token; (token = nextToken(tokens, json)); ) {
    if ("}]".includes(token)) depth -= 1;
    if ((depth === 1 && token === ",") || depth === 0) {
      if (field.length === 2) found.push({ name: field[0].slice(1, -1), value: field[1] });
      field = [];
    } else if (depth > 1 || token !== ":") {
      const [name, value = ""] = field;
      field = name === undefined ? [token] : [name, value + token];
    }
    if ("{[".includes(token)) depth += 1;
  }
  return found;
}

function nextToken(tokens, text) {
  while (/\s/.test(text[tokens.lastIndex] ?? "")) tokens.lastIndex += 1;
  return tokens.exec(text)?.[0];
}

// Whether a body has what a reader searches for: a value, wherever it stands, or that of a
// field, as in `key 7`. An answer has the `msg_id` of its request as another field.
function matcher(wanted) {
  const exact = (text) => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
  const alone = (text) => `(?<![\\w-]|\\d\\.)${exact(text)}(?!\\w|\\.\\d)`;
  const [, name, value] = /^([\w-]+)[ :=]+(\S+)$/.exec(wanted) ?? [];
  const patterns = [alone(wanted)];
  if (name) {
    const names = name === "msg_id" ? "(?:msg_id|in_reply_to)" : exact(name);
    patterns.push(`"${names}"\\s*:\\s*"?${exact(value)}(?!\\w|\\.\\d)`);
  }
  const pattern = new RegExp(patterns.join("|"));
  return (arrow) => pattern.test(arrow.body);
}
