// The state of the chosen node at the selected moment, and what its last change was.

class States {
  // The newest version of the files that this page reads.
  static VERSION = 1;
  // The whole text is kept of one state in so many; the others follow from the changes after it.
  static STRIDE = 64;
  // What the files brought, by their addresses.
  static arrived = new Map();
  #box;
  #files;
  #folder;
  #known = new Map();
  #wanted = [];
  #shown = null;

  // `files` has the paths of the nodes' states in the folder of the run, by the names of the nodes.
  constructor(box, files, folder) {
    this.#box = box;
    this.#files = files ?? {};
    this.#folder = folder;
  }

  // Shows the state of a node, or nothing for `null`. `failed` is the start of the state with which the
  // node failed. The file may lack that state, since it has at most one for each turn.
  show(name, time, failed) {
    this.#wanted = [name, time, failed];
    const states = this.#known.get(name);
    if (states === undefined && this.#files[name]) return this.#load(name);
    const index = typeof states === "object" ? States.#last(states.changes, time) : -1;
    const isLeftOut = (states?.leftOut ?? Infinity) <= time;
    const key = [name, index, isLeftOut, failed].join();
    if (key === this.#shown) return;
    this.#shown = key;
    if (typeof states === "string") return this.#box.replaceChildren(states);
    const text = States.#text(states, index);
    if (!text) return this.#box.replaceChildren();
    const isOther = failed && !text.startsWith(failed.replace(/….*$/s, ""));
    const heading = document.createElement("h3");
    heading.textContent = isOther ? "State at the failure" : `State, changed at ${moment(states.changes[index][0])}`;
    const shown = document.createElement("pre");
    shown.append(...(isOther ? compared(failed, text) : compared(text, States.#text(states, index - 1))));
    const note = isLeftOut ? [`Too large to be kept: what changed after ${moment(states.leftOut)} is left out.`] : [];
    this.#box.replaceChildren(heading, shown, ...note);
    const mark = shown.querySelector("mark, del");
    if (mark) shown.scrollTop = mark.offsetTop - shown.clientHeight / 2;
  }

  // A page from a disk may not fetch, but run scripts.
  #load(name) {
    this.#known.set(name, "");
    const script = document.createElement("script");
    const file = this.#files[name];
    script.src = this.#folder + file.split("/").map(encodeURIComponent).join("/");
    script.onload = script.onerror = ({ type }) => {
      script.remove();
      const { changes, leftOut, version } = States.arrived.get(script.src) ?? {};
      this.#known.set(name,
        type === "error" ? `${file} cannot be loaded: it belongs beside this page.`
        : version > States.VERSION ? `${file} is of version ${version}; this page reads version ${States.VERSION}.`
        : { changes, leftOut, texts: [] });
      this.#shown = null;
      this.show(...this.#wanted);
    };
    document.head.append(script);
  }

  static #changed(text, [, from, to, instead]) {
    return text.slice(0, from) + instead + text.slice(to);
  }

  // The text after the change with this number; none before the first.
  static #text(states, index) {
    if (index < 0) return "";
    const { changes, texts } = states;
    const after = (from, past) => changes.slice(from * States.STRIDE, past).reduce(States.#changed, texts[from - 1] ?? "");
    const kept = Math.floor(index / States.STRIDE);
    while (texts.length < kept) texts.push(after(texts.length, (texts.length + 1) * States.STRIDE));
    return after(kept, index + 1);
  }

  // The number of the last change by a time, or -1.
  static #last(changes, time) {
    let [low, high] = [0, changes.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (changes[middle][0] <= time) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}

// What the files call.
globalThis.states = (_, changes, leftOut, version) => States.arrived.set(document.currentScript.src, { changes, leftOut, version });

// A state as Rust's `Debug` or JSON writes it, broken into lines, for the page. What `before` does
// not have is marked, and what only `before` has is crossed out. Other texts stay as they are.
// A group that is longer than `width` has a line for each of its items, unless they are plain values.
function compared(text, before, width = 40) {
  // No more items of a group are crossed out.
  const GONE = 10;
  const runs = [];
  const put = (text, kind = "") => {
    if (runs.at(-1)?.kind === kind) runs.at(-1).text += text;
    else runs.push({ kind, text });
  };

  // Writes an item. `other` is the item to compare it with; `null` if it is new, and undefined if
  // there is nothing to compare.
  const write = (item, other, indent) => {
    if (other?.text === item.text) other = undefined;
    const isAlike = other?.pieces.length === item.pieces.length;
    item.pieces.forEach((piece, i) => {
      const counterpart = other === undefined ? undefined : isAlike ? other.pieces[i] : null;
      if (typeof piece !== "string") return writeGroup(piece, typeof counterpart === "string" ? null : counterpart, indent);
      // A field with another value keeps its name.
      const [name] = typeof counterpart === "string" ? /^[^:]*:\s*/.exec(piece) ?? [""] : [""];
      if (counterpart === undefined || counterpart === piece) put(piece);
      else if (name && counterpart.startsWith(name)) {
        put(name);
        put(piece.slice(name.length), "mark");
      } else put(piece, "mark");
    });
  };

  const writeGroup = (group, other, indent) => {
    const { others, gone } = counterparts(group.items, other);
    const isBroken = group.length > width && group.items.some(({ pieces, name }) => name || pieces.some((piece) => typeof piece !== "string"));
    const inner = `${indent}  `;
    const [begin, between, end] = isBroken ? [`\n${inner}`, `,\n${inner}`, `\n${indent}`] : [group.padding, ", ", group.padding];
    const kind = other === null ? "mark" : "";
    put(group.open + (group.items.length ? begin : ""), kind);
    group.items.forEach((item, i) => {
      if (i > 0) put(between, kind);
      write(item, others[i], isBroken ? inner : indent);
    });
    gone.slice(0, GONE).forEach((item, i) => {
      if (group.items.length + i > 0) put(between);
      put(item.text, "del");
    });
    if (gone.length > GONE) put(` and ${gone.length - GONE} more`, "del");
    put((group.items.length && group.close ? end : "") + group.close, kind);
  };

  write(parsed(text), before ? parsed(before) : undefined, "");
  return runs.map(({ kind, text }) => {
    if (!kind) return text;
    return Object.assign(document.createElement(kind), { textContent: text });
  });
}

// For each item of a group, the item of another group that it is to be compared with: that with the
// same name, with the same text, or else at the same index. And those that are left.
function counterparts(items, other) {
  if (!other) return { others: items.map(() => other), gone: [] };
  const key = ({ name, text }) => name ?? `= ${text}`;
  const left = new Map();
  other.items.forEach((item, i) => {
    if (!left.has(key(item))) left.set(key(item), []);
    left.get(key(item)).push(i);
  });
  const taken = new Set();
  const indices = items.map((item) => {
    const index = left.get(key(item))?.shift();
    taken.add(index);
    return index;
  });
  const others = indices.map((index, i) => {
    if (index !== undefined) return other.items[index];
    const isFree = other.items[i] && !taken.has(i) && items[i].name === undefined && other.items[i].name === undefined;
    if (!isFree) return null;
    taken.add(i);
    return other.items[i];
  });
  return { others, gone: other.items.filter((_, i) => !taken.has(i)) };
}

// The text as an item. An item has its pieces: texts, and groups in brackets, which have items.
function parsed(text) {
  const tokens = /"(?:[^"\\]|\\.)*"?|'(?:\\[^']+|[^'\\])'|[^"'()[\]{},]+|[^]/gu;
  const group = (open, at) => ({ open, close: "", from: at, length: Infinity, padding: text[at] === " " ? " " : "", items: [{ from: at, pieces: [] }] });
  const root = group("", 0);
  const open = [root];
  const endItem = ({ items }, at) => {
    const item = items.at(-1);
    item.text = text.slice(item.from, at).trim();
    item.name = /^(?:"(?:[^"\\]|\\.)*"|[^\s:"'()[\]{},]+)\s*:(?!:)/u.exec(item.text)?.[0];
    const { pieces } = item;
    if (typeof pieces[0] === "string") pieces[0] = pieces[0].trimStart();
    if (typeof pieces.at(-1) === "string") pieces.push(pieces.pop().trimEnd());
    if (!item.text) items.pop();
  };
  for (const { 0: token, index } of text.matchAll(tokens)) {
    const current = open.at(-1);
    const { pieces } = current.items.at(-1);
    if ("([{".includes(token)) {
      open.push(group(token, index + 1));
      pieces.push(open.at(-1));
    } else if (")]}".includes(token) && current !== root) {
      endItem(current, index);
      Object.assign(current, { close: token, length: index - current.from });
      open.pop();
    } else if (token === "," && current !== root) {
      endItem(current, index);
      current.items.push({ from: index + 1, pieces: [] });
    } else if (typeof pieces.at(-1) === "string") pieces.push(pieces.pop() + token);
    else pieces.push(token);
  }
  // A truncated string leaves groups open.
  for (const unfinished of open) endItem(unfinished, text.length);
  return root.items[0] ?? { text: "", pieces: [] };
}
