// The whole run on one axis of time: faults, operations, marked events, and the selected moment.

class Timeline {
  static LEFT = 84;
  static RIGHT = 12;
  static AXIS = 18;
  static MARKS = 12;
  static FAULT = 13;
  static OPERATIONS = 24;
  #root;
  #run;
  #operations;
  #end = 1;
  #width = 0;
  #time = 0;
  #marks = new Map();

  // `player` has `lookNear` for a time, `look` for an event, and `select` for an operation.
  constructor(root, run, operations, player) {
    this.#root = root;
    this.#run = run;
    this.#operations = operations;
    const seek = ({ clientX }) => {
      const share = (clientX - root.getBoundingClientRect().left - Timeline.LEFT) / this.#width;
      player.lookNear(Math.min(Math.max(share, 0), 1) * this.#end);
    };
    let isDragged = false;
    root.addEventListener("pointerdown", (event) => {
      const { step, operation } = event.target.dataset;
      if (step) return player.look(Number(step));
      if (operation) return player.select(operations.find(Number(operation)));
      isDragged = true;
      seek(event);
    });
    window.addEventListener("pointermove", (event) => isDragged && seek(event));
    for (const end of ["pointerup", "pointercancel"]) window.addEventListener(end, () => (isDragged = false));
  }

  #x(time) {
    return Timeline.LEFT + this.#width * Math.min(Math.max(time / this.#end, 0), 1);
  }

  // Returns a rectangle from one time to another, at least 2 pixels wide.
  #band(attributes, from, to, ...children) {
    return svg("rect", { x: this.#x(from), width: Math.max(this.#x(to) - this.#x(from), 2), ...attributes }, ...children);
  }

  // Draws the time line up to this time.
  draw(end = this.#end) {
    const { LEFT, RIGHT, AXIS, MARKS, FAULT, OPERATIONS } = Timeline;
    this.#end = end > 0 ? end : 1e6;
    this.#width = Math.max(this.#root.clientWidth - LEFT - RIGHT, 1);
    const { scene, parts, times } = this.#run;
    const faults = [...Map.groupBy(scene.faults, ({ kind }) => kind)];
    const top = AXIS + MARKS + FAULT * faults.length + 2;
    const height = top + OPERATIONS + 2;
    const name = (text, y, kind = "") => svg("text", { class: `row ${kind}`, x: LEFT - 8, y }, svg("title", {}, text), shorten(text, 13));
    const timeOf = (step) => times[this.#run.starts.indexOf(step)] ?? this.#end;
    const picture = this.#root.querySelector("svg");
    resize(picture, this.#root.clientWidth, height);
    picture.replaceChildren(
      this.#band({ class: "track", y: AXIS, height: height - AXIS }, 0, this.#end),
      ...this.#ticks(height),
      ...parts.gaps.map(([from, past]) => this.#band({ class: "gap", y: AXIS, height: height - AXIS }, timeOf(from), timeOf(past),
        svg("title", {}, `${count(past - from)} events are not on this page`))),
      ...faults.flatMap(([kind, periods], row) => {
        const y = AXIS + MARKS + FAULT * row;
        const band = (it) => this.#band({ class: "fault", y: y + 1, height: FAULT - 3, rx: 2 }, it.start, it.stop ?? this.#end,
          svg("title", {}, `${faultName(it)}, ${moment(it.start)} to ${it.stop === null ? "the end" : moment(it.stop)}`));
        return [name(kind, y + 10, "fault-name"), ...periods.map(band)];
      }),
      name("operations", top + 15),
      ...(scene.activity?.length ? this.#activity(scene.activity, top) : this.#bars(top)),
      ...this.#operations.all.filter(({ isCited }) => isCited).slice(0, 200).map((it) =>
        svg("circle", { class: "cited", cx: this.#x(it.start), cy: top + OPERATIONS / 2, r: 4, "data-operation": it.index },
          svg("title", {}, `operation ${it.index}: ${this.#operations.label(it)}`))),
      svg("g", { class: "marks" }),
      svg("path", { class: "cursor", d: `M0 ${AXIS - 3}V${height}M-3 ${AXIS - 5}h6l-3 4z` }),
    );
    this.#drawMarks();
    this.show(this.#time);
  }

  // Returns lines at round times, with their labels.
  #ticks(height) {
    const least = Math.max((this.#end * 90) / this.#width, 1);
    const power = 10 ** Math.floor(Math.log10(least));
    const step = [1, 2, 5, 10].map((it) => it * power).find((it) => it >= least);
    const [unit, size] = this.#end >= 1e9 ? ["s", 1e9] : ["ms", 1e6];
    return Array.from({ length: Math.floor(this.#end / step) + 1 }, (_, i) => i * step).flatMap((time) => [
      svg("line", { class: "tick", x1: this.#x(time), x2: this.#x(time), y1: Timeline.AXIS, y2: height }),
      svg("text", { class: this.#x(time) > this.#x(this.#end) - 20 ? "time last" : "time", x: this.#x(time), y: 10 },
        `${(time / size).toLocaleString("en", { maximumFractionDigits: 6 })} ${unit}`),
    ]);
  }

  // Returns a bar for each operation. Many clients share lanes.
  #bars(top) {
    const { all } = this.#operations;
    const processes = new Map([...new Set(all.map(({ process }) => process))].map((process, i) => [process, i]));
    const lanes = Math.min(processes.size, 4);
    const height = Math.min(Timeline.OPERATIONS / lanes, 8);
    const bar = ({ process, start, end }) => {
      const y = top + (Timeline.OPERATIONS - lanes * height) / 2 + (processes.get(process) % lanes) * height;
      return `M${this.#x(start)} ${y}h${Math.max(this.#x(end ?? this.#end) - this.#x(start), 3)}v${height - 1}H${this.#x(start)}z`;
    };
    return ["info", "fail", "ok"].map((outcome) => svg("path", { class: outcome, d: all.filter((it) => it.outcome === outcome).map(bar).join("") }));
  }

  // Returns columns with the numbers of operations by outcome, for runs with too many for bars.
  #activity(columns, top) {
    const sum = (counts) => counts.reduce((one, other) => one + other, 0);
    const unit = Timeline.OPERATIONS / Math.max(...columns.map(sum));
    const width = (this.#x(this.#run.scene.end) - Timeline.LEFT) / columns.length;
    return ["ok", "info", "fail"].map((outcome, layer) => {
      const column = (counts, i) => {
        const height = counts[layer] && Math.max(counts[layer] * unit, 1);
        return `M${Timeline.LEFT + i * width} ${top + Timeline.OPERATIONS - sum(counts.slice(0, layer)) * unit}v${-height}h${width}v${height}z`;
      };
      return svg("path", { class: outcome, d: columns.map(column).join("") });
    });
  }

  // Marks events, each with its step and time. They replace the earlier marks of this kind.
  mark(kind, events) {
    this.#marks.set(kind, events);
    this.#drawMarks();
  }

  #drawMarks() {
    this.#root.querySelector(".marks")?.replaceChildren(...[...this.#marks].flatMap(([kind, events]) =>
      [...Map.groupBy(events, ({ time }) => Math.round(this.#x(time)))].map(([x, [{ step }]]) =>
        svg("path", { class: kind, d: `M${x} ${Timeline.AXIS + 1}l4 5l-4 5l-4 -5z`, "data-step": step }))));
  }

  // Moves the cursor.
  show(time) {
    this.#time = time;
    this.#root.querySelector(".cursor")?.setAttribute("transform", `translate(${this.#x(time)})`);
    this.#root.setAttribute("aria-valuenow", Math.round((100 * (this.#x(time) - Timeline.LEFT)) / this.#width) || 0);
  }
}
