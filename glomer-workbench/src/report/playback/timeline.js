// The run on one axis of time: faults, operations, marked events, and the selected moment. While the axis
// shows a part of the run, a strip below it shows where that part is.

class Timeline {
  static LEFT = 84;
  static RIGHT = 12;
  static AXIS = 18;
  static MARKS = 12;
  static FAULT = 13;
  static OPERATIONS = 24;
  static STRIP = 12;
  // The shortest part of the run, in ns.
  static SHORTEST = 1e4;
  // With more operations, columns show their numbers. scene.rs has the same limit.
  static MAX_BARS = 1000;
  #root;
  #buttons;
  #run;
  #operations;
  // Each run, with its operations and the letter before the names of its rows.
  #sides;
  #end = 1;
  // The times at the left and the right edge.
  #from = 0;
  #to = 1;
  #width = 0;
  #height = 0;
  #time = 0;
  // Whether the cursor has had its first time.
  #hasTime = false;
  #marks = new Map();

  // `run` is the one of `runs` whose steps name the moments, and has these `operations`. `player` has `lookNear` for a
  // time, `look` for an event, and `select` for an operation.
  constructor(controls, runs, run, operations, player) {
    const root = (this.#root = controls.querySelector(".timeline"));
    this.#run = run;
    this.#operations = operations;
    this.#sides = runs.map((side, i) => ({
      scene: side.scene,
      operations: side === run ? operations : new Operations(side.scene),
      letter: runs.length > 1 ? `${"AB"[i]}: ` : "",
    }));
    this.#buttons = ["in", "out", "whole"].map((name) => controls.querySelector(`[name=${name}]`));
    [() => this.zoomBy(2), () => this.zoomBy(1 / 2), () => this.showWhole()].forEach((act, i) => this.#buttons[i].addEventListener("click", act));

    let drag = null;
    root.addEventListener("pointerdown", (event) => {
      const { step, operation } = event.target.dataset;
      if (step) return player.look(Number(step));
      if (operation) return player.select(operations.find(Number(operation)));
      drag = this.#dragFrom(event, player);
      drag.move(event);
    });
    window.addEventListener("pointermove", (event) => drag?.move(event));
    for (const end of ["pointerup", "pointercancel"]) {
      window.addEventListener(end, (event) => {
        drag?.end?.(event);
        drag = null;
      });
    }
    root.addEventListener("wheel", (event) => {
      event.preventDefault();
      // Some browsers count lines instead of pixels.
      const [x, y] = [event.deltaX, event.deltaY].map((delta) => delta * (event.deltaMode ? 30 : 1));
      if (Math.abs(x) > Math.abs(y)) this.#centre((this.#from + this.#to) / 2 + (x * this.#span) / this.#width);
      else this.zoomBy(2 ** (-y / 150), this.#timeAt(event));
    }, { passive: false });
  }

  // Returns the effect of a drag: along the times it chooses the part to show, in the strip it moves that
  // part, and elsewhere it moves the cursor.
  #dragFrom(start, player) {
    const seek = (event) => player.lookNear(this.#timeAt(event));
    if (start.target.closest(".strip")) return { move: (event) => this.#centre(this.#shareAt(event) * this.#end) };
    if (!start.target.closest(".axis")) return { move: seek };
    const range = (event) => [start, event].map((pointer) => this.#timeAt(pointer)).sort((a, b) => a - b);
    const unmark = () => this.#root.querySelector(".chosen")?.remove();
    return {
      move: (event) => {
        unmark();
        this.#root.querySelector("svg").append(this.#band({ class: "chosen", height: this.#height }, ...range(event)));
      },
      end: (event) => {
        unmark();
        if (event.type === "pointercancel") return;
        if (Math.abs(event.clientX - start.clientX) < 4) seek(event);
        else this.#showPart(...range(event));
      },
    };
  }

  get #span() {
    return this.#to - this.#from;
  }

  #shareAt({ clientX }) {
    return Math.min(Math.max((clientX - this.#root.getBoundingClientRect().left - Timeline.LEFT) / this.#width, 0), 1);
  }

  #timeAt(event) {
    return this.#from + this.#shareAt(event) * this.#span;
  }

  #x(time) {
    return Timeline.LEFT + this.#width * Math.min(Math.max((time - this.#from) / this.#span, 0), 1);
  }

  // Returns whether a time, or a part of a period, is in sight. The start-up counts as the time 0.
  #shows(from, to = from) {
    return from <= this.#to && Math.max(to, 0) >= this.#from;
  }

  // Returns a rectangle from one time to another, at least 2 pixels wide.
  #band(attributes, from, to, ...children) {
    return svg("rect", { x: this.#x(from), width: Math.max(this.#x(to) - this.#x(from), 2), ...attributes }, ...children);
  }

  // Shows a run that lasts until `end`: the part around these two times or, without them, all of it.
  open(end, zoom) {
    this.#end = end > 0 ? end : 1e6;
    if (!zoom) return this.showWhole();
    const [from, to] = zoom;
    const margin = Math.max((to - from) / 8, 5e5);
    this.#showPart(Math.max(from - margin, 0), to + margin);
  }

  showWhole() {
    this.#showPart(0, this.#end);
  }

  // Magnifies the axis. The time `fixed` keeps its position. Default: the cursor if it is in sight.
  zoomBy(factor, fixed = this.#shows(this.#time) ? Math.max(this.#time, 0) : (this.#from + this.#to) / 2) {
    const scale = Math.max(1 / factor, Timeline.SHORTEST / this.#span);
    this.#showPart(fixed - (fixed - this.#from) * scale, fixed + (this.#to - fixed) * scale);
  }

  #centre(time) {
    this.#showPart(time - this.#span / 2, time + this.#span / 2);
  }

  // Shows the part between two times, moved into the run.
  #showPart(from, to) {
    const span = Math.min(Math.max(Math.round(to - from), Timeline.SHORTEST), this.#end);
    this.#from = Math.min(Math.max(Math.round(from), 0), this.#end - span);
    this.#to = this.#from + span;
    this.draw();
  }

  draw() {
    const { LEFT, RIGHT, AXIS, MARKS, FAULT, OPERATIONS, STRIP } = Timeline;
    this.#width = Math.max(this.#root.clientWidth - LEFT - RIGHT, 1);
    const { parts, times } = this.#run;
    const rows = [];
    let height = AXIS + MARKS;
    for (const [i, side] of this.#sides.entries()) {
      const [first, top] = [rows.length, i ? height : AXIS];
      for (const [kind, periods] of Map.groupBy(side.scene.faults, ({ kind }) => kind)) {
        rows.push(this.#name(side.letter + kind, height + 10, "fault-name"), ...this.#faults(side, periods, height));
        height += FAULT;
      }
      rows.push(this.#name(`${side.letter}operations`, height + 17), ...this.#operationsOf(side, height + 2));
      height += OPERATIONS + 4;
      rows.splice(first, 0, ...this.#phase(side.scene, top, height));
    }
    this.#height = height;
    const timeOf = (step) => times[this.#run.starts.indexOf(step)] ?? this.#end;
    const isWhole = this.#span === this.#end;
    const picture = this.#root.querySelector("svg");
    resize(picture, this.#root.clientWidth, height + (isWhole ? 0 : STRIP));
    picture.replaceChildren(
      this.#band({ class: "track", y: AXIS, height: height - AXIS }, this.#from, this.#to),
      ...this.#ticks(height),
      svg("rect", { class: "axis", x: LEFT, width: this.#width, height: AXIS }, svg("title", {}, "Drag to zoom")),
      ...parts.gaps.filter(([from, past]) => this.#shows(timeOf(from), timeOf(past))).map(([from, past]) =>
        this.#band({ class: "gap", y: AXIS, height: height - AXIS }, timeOf(from), timeOf(past),
          svg("title", {}, `${count(past - from)} events are not on this page`))),
      ...rows,
      svg("g", { class: "marks" }),
      ...(isWhole ? [] : [this.#name("whole run", height + STRIP - 1), this.#strip(height + 3)]),
      svg("path", { class: "cursor" }),
    );
    const [closer, ...wider] = this.#buttons;
    closer.disabled = this.#span <= Timeline.SHORTEST;
    wider.forEach((button) => (button.disabled = isWhole));
    this.#drawMarks();
    this.#drawCursor();
  }

  // Returns the name of a row.
  #name(text, y, kind = "") {
    return svg("text", { class: `row ${kind}`, x: Timeline.LEFT - 8, y }, svg("title", {}, text), shorten(text, 13));
  }

  // Returns the bands of a run's faults of one kind.
  #faults({ scene }, periods, top) {
    return periods.filter((fault) => this.#shows(fault.start, fault.stop ?? scene.end)).map((fault) =>
      this.#band({ class: "fault", y: top + 1, height: Timeline.FAULT - 3, rx: 2 }, fault.start, fault.stop ?? scene.end,
        svg("title", {}, `${faultName(fault)}, ${moment(fault.start)} to ${fault.stop === null ? "the end" : moment(fault.stop)}`)));
  }

  // Returns the operations of a run. A comparison marks none of them, because its marks show the first difference.
  #operationsOf(side, top) {
    const { scene, operations } = side;
    const shown = operations.all.filter(({ start, end }) => this.#shows(start, end ?? scene.end));
    const hasBars = !scene.activity?.length || (shown.length <= Timeline.MAX_BARS && this.#to <= operations.wholeUntil);
    const cited = this.#sides.length === 1 ? shown.filter(({ isCited }) => isCited).slice(0, 200) : [];
    return [
      ...(hasBars ? this.#bars(side, shown, top) : this.#activity(scene, top)),
      ...cited.map((op) =>
        svg("circle", { class: "cited", cx: this.#x(op.start), cy: top + Timeline.OPERATIONS / 2, r: 4, "data-operation": op.index },
          svg("title", {}, `operation ${op.index}: ${operations.label(op)}`))),
    ];
  }

  // Returns the whole run in small, with the cited operations and a frame around the part in sight.
  #strip(y) {
    const height = Timeline.STRIP - 4;
    const x = (time) => Timeline.LEFT + (this.#width * time) / this.#end;
    const box = (kind, from, to) => svg("rect", { class: kind, x: x(from), y, width: Math.max(x(to) - x(from), 3), height });
    const cited = this.#operations.all.filter(({ isCited }) => isCited).slice(0, 200);
    return svg("g", { class: "strip" }, svg("title", {}, `${moment(this.#from)} to ${moment(this.#to)} of ${moment(this.#end)}. Drag to move.`),
      box("all", 0, this.#end), ...cited.map(({ start }) => box("cited", start, start)), box("part", this.#from, this.#to));
  }

  // Shades the time after the end of a run's main phase, if the run continued.
  #phase({ main_phase_end: start, end }, top, bottom) {
    if (start === null || !this.#shows(start, end)) return [];
    const [left, right] = [this.#x(start), this.#x(end)];
    const name = right - left > 80 ? [svg("text", { x: (left + right) / 2, y: top + 9 }, "liveness check")] : [];
    return [svg("g", { class: "phase" }, svg("title", {}, `The main phase ends at ${moment(start)}`),
      this.#band({ y: top, height: bottom - top }, start, end), ...name)];
  }

  // Returns lines at round times, with their labels.
  #ticks(height) {
    const least = Math.max((this.#span * 90) / this.#width, 1);
    const power = 10 ** Math.floor(Math.log10(least));
    const step = [1, 2, 5, 10].map((size) => size * power).find((size) => size >= least);
    const [unit, size] = this.#to >= 1e9 ? ["s", 1e9] : ["ms", 1e6];
    const first = Math.ceil(this.#from / step);
    return Array.from({ length: Math.floor(this.#to / step) - first + 1 }, (_, i) => (first + i) * step).flatMap((time) => [
      svg("line", { class: "tick", x1: this.#x(time), x2: this.#x(time), y1: Timeline.AXIS, y2: height }),
      svg("text", { class: this.#x(time) > this.#x(this.#to) - 20 ? "time last" : "time", x: this.#x(time), y: 10 },
        `${(time / size).toLocaleString("en", { maximumFractionDigits: 6 })} ${unit}`),
    ]);
  }

  // Returns a bar for each of these operations. Many clients share lanes.
  #bars({ scene, operations }, shown, top) {
    const clients = new Map([...new Set(operations.all.map(({ client }) => client))].map((client, i) => [client, i]));
    const lanes = Math.min(clients.size, 4);
    const height = Math.min(Timeline.OPERATIONS / lanes, 8);
    const bar = ({ client, start, end }) => {
      const y = top + (Timeline.OPERATIONS - lanes * height) / 2 + (clients.get(client) % lanes) * height;
      return `M${this.#x(start)} ${y}h${Math.max(this.#x(end ?? scene.end) - this.#x(start), 3)}v${height - 1}H${this.#x(start)}z`;
    };
    return ["info", "fail", "ok"].map((outcome) => svg("path", { class: outcome, d: shown.filter((op) => op.outcome === outcome).map(bar).join("") }));
  }

  // Returns columns with the numbers of operations by outcome, for runs with too many for bars.
  #activity({ activity: columns, end }, top) {
    const sum = (counts) => counts.reduce((one, other) => one + other, 0);
    const unit = Timeline.OPERATIONS / Math.max(...columns.map(sum));
    const left = (i) => this.#x((end * i) / columns.length);
    return ["ok", "info", "fail"].map((outcome, layer) => {
      const column = (counts, i) => {
        const height = counts[layer] && Math.max(counts[layer] * unit, 1);
        return `M${left(i)} ${top + Timeline.OPERATIONS - sum(counts.slice(0, layer)) * unit}v${-height}H${left(i + 1)}v${height}z`;
      };
      return svg("path", { class: outcome, d: columns.map(column).join("") });
    });
  }

  // Marks events, each with its step, its time and perhaps a title. They replace the earlier marks of this kind.
  mark(kind, events) {
    this.#marks.set(kind, events);
    this.#drawMarks();
  }

  #drawMarks() {
    this.#root.querySelector(".marks")?.replaceChildren(...[...this.#marks].flatMap(([kind, events]) =>
      [...Map.groupBy(events.filter(({ time }) => this.#shows(time)), ({ time }) => Math.round(this.#x(time)))].map(([x, [{ step, title }]]) =>
        svg("path", { class: kind, d: `M${x} ${Timeline.AXIS + 1}l4 5l-4 5l-4 -5z`, "data-step": step }, ...(title ? [svg("title", {}, title)] : [])))));
  }

  // Moves the cursor, and the part in sight after it. The first moment leaves that part where it is.
  show(time) {
    const hasLeft = this.#hasTime && time !== this.#time && !this.#shows(time);
    [this.#time, this.#hasTime] = [time, true];
    if (hasLeft) this.#centre(time);
    else this.#drawCursor();
  }

  // Moves the part in sight to the cursor.
  reveal() {
    if (!this.#shows(this.#time)) this.#centre(this.#time);
  }

  // Outside of the part in sight, the cursor is an arrow at the edge.
  #drawCursor() {
    const { AXIS } = Timeline;
    const time = this.#time;
    const cursor = this.#root.querySelector(".cursor");
    const arrow = `M0 ${(AXIS + this.#height) / 2 - 5}v10l${time > this.#to ? 7 : -7} -5z`;
    cursor?.setAttribute("d", this.#shows(time) ? `M0 ${AXIS - 3}V${this.#height}M-3 ${AXIS - 5}h6l-3 4z` : arrow);
    cursor?.setAttribute("transform", `translate(${this.#x(time)})`);
    this.#root.setAttribute("aria-valuenow", Math.round((100 * Math.max(time, 0)) / this.#end) || 0);
  }
}
