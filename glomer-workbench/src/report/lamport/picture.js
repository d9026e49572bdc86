// A window of the run as a picture: time flows down, a row per event; each lane is a column.

const ROW = 20;
const TOP = 52;
const BOTTOM = 24;
// Width of the times at the left edge.
const GUTTER = 72;
// Minimum and maximum distance between columns.
const [NARROWEST, WIDEST] = [21, 190];
// Height of the line that names a fault or a gap.
const NOTE = 22;
// Approximate width of a letter.
const LETTER = 6.2;
// Maximum number of letters in a label, and in a tooltip.
const LONGEST = 56;
const TOOLTIP = 1000;

// An element of SVG; attributes that are undefined are left out.
function svg(tag, attributes = {}, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined) element.setAttribute(name, value);
  }
  element.append(...children);
  return element;
}

// Sets the size of a picture in pixels.
function resize(picture, width, height) {
  for (const [name, value] of Object.entries({ width, height, viewBox: `0 0 ${width} ${height}` })) {
    picture.setAttribute(name, value);
  }
}

// Formats a time in ns, like `moment` in text.rs. The clock of a run starts with its first operation.
function moment(ns) {
  if (ns < 0) return "start-up";
  const ms = ns / 1e6;
  if (ms >= 1000) return `${(ms / 1000).toFixed(3)} s`;
  return `${ms.toFixed(ms === 0 ? 0 : ms < 1 ? 3 : ms < 10 ? 2 : 1)} ms`;
}

function count(number) {
  return number.toLocaleString("en");
}

function shorten(text, maxLength) {
  const letters = [...text.slice(0, 2 * maxLength + 2)];
  return letters.length > maxLength ? letters.slice(0, Math.max(maxLength - 1, 0)).join("") + "…" : text;
}

function way(arrow, names) {
  const [src, dest] = [names[arrow.src], names[arrow.dest]];
  if (isTimer(arrow)) return `Timer of ${src}, fired at ${moment(arrow.sentAt)}`;
  if (arrow.fate === "crash") return `At ${moment(arrow.sentAt)}, ${src} ${arrow.body}`;
  if (!isMessage(arrow)) return `${src} ${arrow.body} at ${moment(arrow.sentAt)}`;
  const later = arrow.ended === null || arrow.endedAt === arrow.sentAt ? "" : `${arrow.fate === "in flight" ? "," : ""} ${moment(arrow.endedAt - arrow.sentAt)} later`;
  return `${src} → ${dest}, sent at ${moment(arrow.sentAt)}, ${FATES[arrow.fate]}${later}`;
}

// Returns the type of a message, and a line with its fields beside those of the protocol. The line of
// an error has its text.
function saying(arrow) {
  // The source location is too long for a label.
  if (isTimer(arrow)) return ["timer", arrow.body.replace(/^the | \(handler `.*|(?<=`) at .*/g, "")];
  if (!isMessage(arrow)) return [arrow.body, arrow.body];
  const all = fields(arrow.body);
  const value = (wanted) => all.find(({ name }) => name === wanted)?.value;
  const kind = value("type")?.slice(1, -1) || "…";
  const foreign = (key) => new RegExp(String.raw`"foreign_${key}":\s*"((?:[^"\\]|\\.)*)"`).exec(arrow.body)?.[1];
  if (foreign("kind")) return [foreign("kind"), `${foreign("kind")} ${foreign("description") ?? ""}`.trim()];
  if (kind === "error" && value("text")) return [kind, `error ${value("text").slice(1, -1)}`];
  const others = all.filter(({ name }) => !["type", "msg_id", "in_reply_to"].includes(name));
  return [kind, [kind, ...others.map(({ name, value }) => `${name}=${value}`)].join(" ")];
}

// Returns the kind of a fault with its effect or, which is shorter, with the two sides of a partition.
function faultName({ kind, effect, cuts, holds = [] }) {
  const sides = Map.groupBy([...cuts, ...holds], ([, sources]) => [...sources].sort().join());
  if (sides.size !== 2) return effect ? `${kind}: ${effect}` : kind;
  const sorted = (side) => side.map(([node]) => node).sort(new Intl.Collator("en", { numeric: true }).compare);
  return `${kind} ${[...sides.values()].map((side) => sorted(side).join(" ")).join(" | ")}`;
}

// Returns the faults during these rows, each with its first row and the one after its last. A fault
// between two events has no rows.
function faultsDuring(rows, faults) {
  if (!rows.length) return [];
  const during = faults.filter(({ start, stop }) => start <= rows.at(-1).time && rows[0].time <= (stop ?? Infinity));
  return during.map((fault) => ({
    fault,
    first: rows.findIndex(({ time }) => time >= fault.start),
    past: rows.findLastIndex(({ time }) => time <= (fault.stop ?? Infinity)) + 1,
  }));
}

// Adds faults and gaps to a group. Each has a line of its own above its first row, so that its name
// covers no message. Returns the height of each row, and the one after the last.
function drawNotes(group, rows, faults, gaps, width) {
  const during = faultsDuring(rows, faults);
  const beginning = Map.groupBy(during, ({ first }) => first);
  const heights = [];
  let y = TOP - ROW / 2;
  rows.forEach(({ step }, row) => {
    const gap = row > 0 && gaps.find(([first, past]) => rows[row - 1].step < first && past <= step);
    if (gap) {
      group.append(
        svg("line", { class: "gap", x1: 0, x2: width, y1: y + NOTE, y2: y + NOTE }),
        svg("text", { class: "time", x: width - 8, y: y + 13 }, `${count(gap[1] - gap[0])} events are not on this page`),
      );
      y += NOTE;
    }
    for (const same of Map.groupBy(beginning.get(row) ?? [], ({ fault }) => fault.kind).values()) {
      same.forEach((entry) => (entry.top = y));
      const name = faultName(same.at(-1).fault) + (same.length > 1 ? `, after ${same.length - 1} more` : "");
      group.append(svg("text", { class: "fault-name", x: 8, y: y + 13 }, shorten(name, Math.floor(width / LETTER))));
      y += NOTE;
    }
    heights.push(y + ROW / 2);
    y += ROW;
  });
  group.prepend(...during.map(({ first, past, top }) => {
    const end = past > first ? heights[past - 1] + ROW / 2 : top + NOTE;
    return svg("rect", { class: "fault", x: 0, y: top, width, height: end - top });
  }));
  return [...heights, y + ROW / 2];
}

// Draws the rows, each with the step, time and arrows of an event, into the picture `into`. `lane`
// returns the column of a participant, `isClients` whether a message is from or to a client, and `mark`
// the classes of an arrow. `room` is the preferred width, and `gaps` are the steps that the page leaves
// out. Returns the width, and the positions of columns and rows.
function draw(into, rows, { names, lanes, lane, faults, gaps, isClients, mark, room }) {
  const fitting = Math.floor((room - GUTTER) / Math.max(lanes.length, 1));
  const pitch = Math.min(Math.max(fitting, NARROWEST), WIDEST);
  const width = Math.max(GUTTER + pitch * lanes.length, room, 300);
  const x = (column) => GUTTER + pitch * (column + 0.5);
  const [group, notes] = [svg("g"), svg("g")];
  const heights = drawNotes(notes, rows, faults, gaps, width);
  const bottom = heights.at(-1);
  const height = bottom + BOTTOM;
  const add = (tag, attributes, ...children) => group.append(svg(tag, attributes, ...children));
  add("rect", { class: "paper", width, height });
  lanes.forEach((name, column) => {
    add("line", { class: "column", x1: x(column), x2: x(column), y1: TOP - 20, y2: bottom });
    add("text", { class: "name", x: x(column), y: 20 }, name);
  });
  group.append(notes);
  rows.forEach(({ time }, row) => {
    if (row > 0 && moment(time) === moment(rows[row - 1].time)) return;
    add("text", { class: "time", x: GUTTER - 8, y: heights[row] + 4 }, moment(time));
  });

  const heightOf = new Map(rows.map(({ step }, row) => [step, heights[row]]));
  const drawn = new Set();
  const labelled = new Set();
  // An arrow crosses only the labels of later messages, which so lie above it.
  for (const arrow of rows.flatMap(({ arrows }) => arrows).sort((a, b) => a.sent - b.sent)) {
    const key = `${arrow.sent}-${arrow.ended}`;
    if (drawn.has(key)) continue;
    drawn.add(key);
    const [sent, ended] = [heightOf.get(arrow.sent), heightOf.get(arrow.ended)];
    const across = x(lane(arrow.dest)) - x(lane(arrow.src));
    const lost = isLost(arrow);
    const reach = arrow.ended === null ? 0.5 : lost ? 0.75 : 1;
    const from = [x(lane(arrow.src)), sent ?? TOP - 20];
    const to = [from[0] + across * reach, arrow.ended === null ? from[1] + ROW : ended ?? bottom];
    const isBelow = arrow.ended !== null && ended === undefined;
    const [kind, text] = saying(arrow);
    const sort = !isMessage(arrow) ? arrow.fate : kind === "error" ? "error" : isClients(arrow) ? "client" : "server";
    const classes = ["message", sort, lost && "lost", (sent === undefined || isBelow) && "beyond", ...mark(arrow)];
    const d = isMessage(arrow) ? path(from, to, isBelow, lost) : `M${from[0]} ${from[1] - 6}l6 6l-6 6l-6 -6z`;
    // The copies of a message share a label.
    const hasLabel = sent !== undefined && !labelled.has(arrow.sent);
    labelled.add(arrow.sent);
    add(
      "g",
      { class: classes.filter(Boolean).join(" "), "data-sent": arrow.sent, "data-end": arrow.ended ?? "" },
      svg("title", {}, `${way(arrow, names)}\n${shorten(arrow.body, TOOLTIP)}`),
      svg("path", { class: "reach", d }),
      svg("path", { d }),
      ...(hasLabel ? [label(text, from, across, width, !isMessage(arrow))] : []),
    );
  }
  if (!rows.length) add("text", { class: "time", x: width / 2, y: TOP }, "no messages");
  into.replaceChildren(into.querySelector("style"), group);
  resize(into, width, height);
  backLabels(group);
  return { width, heights, places: lanes.map((_, column) => x(column)) };
}

// Puts a piece of paper behind each label, so that no arrow strikes through it.
function backLabels(group) {
  const labels = [...group.querySelectorAll(".message text")];
  // Measuring all before any change needs only one layout.
  labels.map((text) => text.getBBox()).forEach(({ x, y, width, height }, i) =>
    labels[i].before(svg("rect", { class: "backing", x: x - 2, y, width: width + 4, height: height - 1, rx: 3 })));
}

// The line with its arrowhead, or its broken end, unless that is below the picture.
function path([fromX, fromY], [toX, toY], isBelow, isLost) {
  const n = (number) => number.toFixed(1);
  let line = `L${n(toX)} ${n(toY)}`;
  let [ux, uy] = [-1, 0];
  if (fromX === toX) {
    // A message to its own sender is a bow to the right of the column.
    const bow = fromX + 34;
    line = `C${n(bow)} ${n(fromY)} ${n(bow)} ${n(toY)} ${n(toX)} ${n(toY)}`;
  } else {
    const length = Math.hypot(toX - fromX, toY - fromY);
    [ux, uy] = [(toX - fromX) / length, (toY - fromY) / length];
  }
  const at = (along, aside) => `${n(toX + ux * along - uy * aside)} ${n(toY + uy * along + ux * aside)}`;
  const head = `M${at(-9, 4)}L${n(toX)} ${n(toY)}L${at(-9, -4)}`;
  const cross = `M${at(-5, 5)}L${at(5, -5)}M${at(-5, -5)}L${at(5, 5)}`;
  return `M${n(fromX)} ${n(fromY)}${line}${isBelow ? "" : isLost ? cross : head}`;
}

// Returns the label of a message, in the row of its sending. No other label has that row. The label is
// on the side to which the arrow points, unless only the other side has room.
function label(text, [x, y], across, width, isAtNode) {
  const margin = isAtNode ? 11 : 5;
  const [left, right] = [x - GUTTER, width - x].map((room) => Math.floor((room - margin) / LETTER));
  const wanted = Math.min(text.length, LONGEST);
  const isLeft = across < 0 ? left >= Math.min(wanted, right) : right < Math.min(wanted, left);
  const position = { class: isLeft ? "left" : undefined, x: x + (isLeft ? -margin : margin), y: y + (isAtNode ? 4 : -4) };
  return svg("text", position, shorten(text, Math.min(isLeft ? left : right, LONGEST)));
}
