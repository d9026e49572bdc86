// The operations around the selected moment as bars, with a lane for each client. The axis keeps the
// order of invocations and completions, and stretches time so that each label fits its bar.

class Bars {
  // Number of operations in the picture, without the cited ones.
  static WINDOW = 120;
  static LANE = 32;
  static HEIGHT = 22;
  static AXIS = 24;
  // Minimum distance between two entries of the history.
  static STEP = 7;
  // Number of letters for which a bar makes room, and one of the conflict.
  static LETTERS = 32;
  static CONFLICT_LETTERS = 80;
  #root;
  #view;
  #operations;
  #player;
  #conflict;
  #drawn = [];
  #key;
  #boxes = new Map();

  // `conflict` has the entries of the operations that the first reason cites. The first one is wrong.
  constructor(root, operations, conflict, player) {
    this.#root = root;
    this.#view = root.querySelector(".bars");
    this.#operations = operations;
    this.#player = player;
    this.#conflict = [...new Set(conflict.map((entry) => operations.find(entry)).filter(Boolean))];
    const only = root.querySelector(".only-key");
    only.hidden = !operations.hasKeys;
    // A conflict across keys needs all of them.
    only.querySelector("input").checked = new Set(this.#conflict.map(({ key }) => key)).size <= 1;
    only.addEventListener("input", () => this.redraw());
  }

  redraw() {
    this.#drawn = [];
    this.follow();
  }

  // Shows the selected operation, or those at the selected time.
  follow() {
    if (this.#root.hidden) return;
    const operations = this.#operations;
    const { operation, time } = this.#player;
    const isLimited = operations.hasKeys && this.#root.querySelector(".only-key input").checked;
    operations.key = isLimited ? operation?.key ?? operations.key ?? operations.at(time).key : null;
    this.#root.querySelector(".only-key span").textContent = isLimited ? `Only key ${operations.key}` : "Only one key";
    const lack = `The page lacks most operations after ${moment(operations.wholeUntil)}. All are in history.edn.`;
    this.#root.querySelector(".lack").textContent = time >= operations.wholeUntil && operations.wholeUntil < this.#player.end ? lack : "";
    const { shown } = operations;
    const position = operation ? shown.indexOf(operation) : Math.max(shown.findLastIndex(({ start }) => start <= time), 0);
    const near = shown.slice(Math.max(position - 5, 0), position + 6);
    const isNew = this.#key !== operations.key || !near.every((op) => this.#drawn.includes(op));
    if (isNew) {
      const first = Math.max(Math.min(position - Bars.WINDOW / 2, shown.length - Bars.WINDOW), 0);
      const isCited = (op) => this.#conflict.includes(op) && this.#conflict.includes(shown[position]);
      this.#key = operations.key;
      this.#draw(shown.filter((op, i) => (first <= i && i < first + Bars.WINDOW) || isCited(op)));
    }
    this.#showCursor(operation, shown[position], time, isNew);
  }

  // Returns the entries of the history that belong to operations, in order, each with its position on the axis.
  #layOut(operations, widthOf, step = Bars.STEP) {
    const entries = operations.flatMap((operation) => [
      { operation, order: operation.index, time: operation.start },
      ...(operation.end === null ? [] : [{ operation, order: operation.completion, time: operation.end, isEnd: true }]),
    ]).sort((a, b) => a.order - b.order);
    const boxes = new Map();
    let x = 8;
    for (const entry of entries) {
      const { operation, isEnd } = entry;
      x = Math.max(x + step, isEnd ? boxes.get(operation).left + widthOf(operation) : 0);
      entry.x = x;
      if (isEnd) boxes.get(operation).right = x;
      else boxes.set(operation, { left: x });
    }
    // An operation without a completion may take effect at any later time.
    const end = Math.max(x, ...[...boxes].map(([operation, { left }]) => left + widthOf(operation))) + 2 * Bars.STEP;
    boxes.forEach((box) => (box.right ??= end));
    return { entries, boxes, end };
  }

  // Returns the operations of the conflict that should be visible together: the first one, and the others
  // that may have taken effect.
  get #together() {
    return this.#conflict.filter((op, position) => position === 0 || op.outcome !== "fail");
  }

  // Returns the layout. If the conflict fits only so, the bars within it give up their labels, the failed
  // ones first. A few bars get more distance.
  #fitted(operations, room) {
    const letters = (op) => (this.#conflict.includes(op) ? Bars.CONFLICT_LETTERS : Bars.LETTERS);
    const label = (op) => Math.min(this.#operations.label(op).length, letters(op)) * LETTER + 14;
    const together = this.#together.filter((op) => operations.includes(op));
    const fits = ({ boxes }) => together.every((one) => together.every((other) => boxes.get(one).right - boxes.get(other).left < room));
    const [first, last] = [Math.min, Math.max].map((pick) => pick(...together.map(({ index }) => index)));
    const isWithin = (op) => !this.#conflict.includes(op) && op.completion > first && op.index < last;
    const layouts = [() => false, (op) => isWithin(op) && op.outcome === "fail", isWithin]
      .map((isBare) => this.#layOut(operations, (op) => (isBare(op) ? Bars.STEP : label(op))));
    const airy = this.#layOut(operations, label, 4 * Bars.STEP);
    return airy.end <= room ? airy : layouts.find(fits) ?? layouts[0];
  }

  #draw(operations) {
    const { LANE, HEIGHT, AXIS } = Bars;
    const lanes = [...new Set(operations.map(({ client }) => client))].sort(new Intl.Collator("en", { numeric: true }).compare);
    const names = this.#view.querySelector(".processes");
    names.replaceChildren(...lanes.map((lane) => element("div", lane)));
    const room = this.#view.clientWidth - names.offsetWidth;
    const { entries, boxes, end } = this.#fitted(operations, room - 30);
    const [width, height] = [Math.max(end + 8, room), AXIS + lanes.length * LANE];
    boxes.forEach((box, { client }) => (box.top = AXIS + lanes.indexOf(client) * LANE + (LANE - HEIGHT) / 2));
    this.#drawn = operations;
    this.#boxes = boxes;

    let free = 0;
    const ticks = entries.flatMap(({ x, time }) => {
      if (x < free || x + 60 > width) return [];
      free = x + 100;
      return [svg("line", { class: "tick", x1: x, x2: x, y1: 6, y2: height }), svg("text", { class: "time", x: x + 4, y: 15 }, moment(time))];
    });
    const [wrong, ...others] = this.#together;
    const links = others.filter((op) => boxes.has(wrong) && boxes.has(op)).map((op) => Bars.#link(boxes.get(op), boxes.get(wrong)));
    const bars = operations.map((op) => {
      const { left, right, top } = boxes.get(op);
      const text = this.#operations.label(op);
      const letters = Math.floor((right - left - 13) / LETTER);
      const bar = svg("g", { class: `operation ${op.outcome}${op === wrong ? " conflict" : op.isCited ? " cited" : ""}`, "data-index": op.index },
        svg("title", {}, `operation ${op.index}: ${text}, ${op.outcome}, ${moment(op.start)}${op.end === null ? "" : ` to ${moment(op.end)}`}`),
        svg("rect", { x: left, y: top, width: right - left, height: HEIGHT, rx: 4 }),
        ...(letters >= 4 ? [svg("text", { x: left + 6, y: top + 15 }, shorten(text, letters))] : []),
      );
      bar.addEventListener("click", () => this.#player.select(op));
      return bar;
    });
    const picture = this.#view.querySelector("svg");
    resize(picture, width, height);
    picture.replaceChildren(...ticks, svg("rect", { class: "cursor", y: AXIS - 4, height }), ...links, ...bars);
  }

  // Returns a curve between the bars of two operations.
  static #link(one, other) {
    const [from, to] = one.left < other.left ? [one, other] : [other, one];
    const [y1, y2] = [from, to].map(({ top }) => top + Bars.HEIGHT / 2);
    // Within a lane, the curve passes above the bars between the two.
    const lift = y1 === y2 ? Bars.LANE * 0.7 : 0;
    return svg("path", { class: "link", d: `M${from.right} ${y1}C${from.right + 24} ${y1 - lift} ${to.left - 24} ${y2 - lift} ${to.left} ${y2}` });
  }

  // Shades the selected operation or, without one, draws a line at the time. `last` began last by then.
  #showCursor(operation, last, time, isNew) {
    const boxes = this.#boxes;
    const passed = [...boxes].flatMap(([op, { left, right }]) => (op.start > time ? [] : [op.end !== null && op.end <= time ? right : left]));
    const x = Math.max(...passed, boxes.get(last).left - Bars.STEP) + 2;
    const { left, right } = boxes.get(operation) ?? { left: x, right: x + 2 };
    const cursor = this.#view.querySelector(".cursor");
    cursor.setAttribute("x", left);
    cursor.setAttribute("width", right - left);
    cursor.classList.toggle("line", !operation);

    const view = this.#view;
    const room = view.clientWidth - view.querySelector(".processes").offsetWidth;
    const cited = this.#together.includes(operation) ? this.#together.map((op) => boxes.get(op)).filter(Boolean) : [];
    const all = [Math.min(left, ...cited.map((box) => box.left)), Math.max(right, ...cited.map((box) => box.right))];
    const [from, to] = all[1] - all[0] < room ? all : [left, Math.min(right, left + room - 20)];
    if (isNew || from < view.scrollLeft || to > view.scrollLeft + room) view.scrollLeft = (from + to - room) / 2;
    const { top } = boxes.get(operation ?? last);
    if (top < view.scrollTop || top + Bars.LANE > view.scrollTop + view.clientHeight) view.scrollTop = top - view.clientHeight / 2;
  }
}
