// The sequence diagram on the page: its window of events, its lanes, and the search. It follows the
// player, and moves the player to the events that the user selects.
function showDiagram(root, run, player) {
  // Number of events in a window, and before the event at which a window opens.
  const [WINDOW, BEFORE] = [250, 60];
  // The window moves on when the selected event is this close to its edge.
  const MARGIN = 8;
  // Clients share a lane if lanes would be closer than the first number, or the window narrower than the second.
  const [CROWDED, PHONE] = [90, 640];
  const CLIENTS = "clients";

  const { names, kinds, steps, cited, parts, cut, scene, failure } = run;
  const find = (selector) => root.querySelector(selector);
  const [search, view, picture, status] = [".search", ".lamport-view", ".lamport", ".window output"].map(find);

  const isClient = (index) => kinds[index] === "client";
  const clients = names.filter((_, index) => isClient(index));
  let isFolded;
  let hasTimers = true;
  const hidden = new Set();
  const laneOf = (index) => (isFolded && isClient(index) ? CLIENTS : names[index]);
  const allLanes = () => [...new Set(names.map((_, index) => laneOf(index)))];
  const isShown = (arrow) => (hasTimers || !isTimer(arrow)) && ![arrow.src, arrow.dest].some((index) => hidden.has(laneOf(index)));

  let rows = [];
  let layout = { heights: [], places: [] };
  let isFound = () => false;
  let found = [];

  // Returns at most `maxEvents` events from a step on, or before it, whose lanes are shown.
  async function gather(step, direction, maxEvents) {
    const gathered = [];
    if (allLanes().every((lane) => hidden.has(lane))) return gathered;
    for (; gathered.length < maxEvents && step >= 0 && step < steps; step += direction) {
      step = parts.nearest(step, direction);
      if (step >= steps) break;
      const arrows = (await parts.at(step)).filter(isShown);
      if (!arrows.length) continue;
      const time = arrows[0].sent === step ? arrows[0].sentAt : arrows[0].endedAt;
      gathered.push({ step, time, arrows });
    }
    return direction < 0 ? gathered.reverse() : gathered;
  }

  // Shows the window with this number of events before a step. A later call replaces an earlier one.
  // Returns whether it shows the window.
  let turn = 0;
  async function open(step, before = 0) {
    const ticket = ++turn;
    isFolded ??= clients.length > 1 && (view.clientWidth - GUTTER < CROWDED * names.length || innerWidth < PHONE);
    const late = setTimeout(() => (status.value = "loading …"), 300);
    try {
      const after = await gather(step, 1, WINDOW);
      const earlier = await gather(step - 1, -1, Math.max(before, WINDOW - after.length));
      if (ticket !== turn) return false;
      rows = [...earlier, ...after].slice(0, WINDOW);
    } catch (error) {
      status.value = error.message;
      return false;
    } finally {
      clearTimeout(late);
    }
    render();
    return true;
  }

  function render() {
    const lanes = allLanes().filter((lane) => !hidden.has(lane));
    const isCited = (arrow) => cited.has(arrow.id) || [failure?.step, failure?.timer].includes(arrow.sent);
    const isAside = (arrow) => player.carries(arrow) === false && !isCited(arrow) && !isFound(arrow);
    layout = draw(picture, rows, {
      names,
      lanes,
      faults: scene.faults,
      gaps: parts.gaps,
      room: view.clientWidth,
      lane: (index) => lanes.indexOf(laneOf(index)),
      isClients: (arrow) => isClient(arrow.src) || isClient(arrow.dest),
      mark: (arrow) => [isCited(arrow) && "cited", isFound(arrow) && "found", isAside(arrow) && "aside"],
    });
    const heads = find(".names");
    heads.style.width = `${layout.width}px`;
    heads.classList.toggle("tight", layout.places[1] - layout.places[0] < 44);
    heads.classList.toggle("crowded", layout.places[1] - layout.places[0] < 30);
    heads.replaceChildren(...lanes.map((lane, i) => {
      const head = element("span", lane, kinds[names.indexOf(lane)] ?? "client");
      head.style.left = `${layout.places[i]}px`;
      if (head.className === "node") head.addEventListener("click", () => player.choose(lane));
      return head;
    }));
    renderLanes();
    renderWindow();
    renderCursor();
  }

  function button(text, isPressed, title, onclick) {
    const made = Object.assign(element("button", text), { type: "button", title, onclick });
    made.setAttribute("aria-pressed", isPressed);
    return made;
  }

  // Shows the buttons that choose lanes.
  function renderLanes() {
    const lanes = allLanes();
    const choose = (wanted) => {
      lanes.forEach((lane) => (wanted(lane) ? hidden.delete(lane) : hidden.add(lane)));
      reopen();
    };
    const chips = lanes.map((lane) => button(lane, !hidden.has(lane), "Show or hide this lane", () => {
      choose((other) => (other === lane ? hidden.has(lane) : !hidden.has(other)));
    }));
    const fold = button(`${clients.length} clients in one lane`, isFolded, "Fold or unfold the clients", () => {
      isFolded = !isFolded;
      [CLIENTS, ...clients].forEach((lane) => hidden.delete(lane));
      reopen();
    });
    const timers = button("timers", hasTimers, "Show or hide timers", () => {
      hasTimers = !hasTimers;
      reopen();
    });
    const links = ["all", "none"].map((text) => {
      const link = button(text, false, `Show ${text} of the lanes`, () => choose(() => text === "all"));
      link.className = "choose";
      return link;
    });
    // The focus stays on the button that the user has pressed.
    const box = find(".lanes");
    const focus = [...box.children].indexOf(document.activeElement);
    box.replaceChildren(...(clients.length > 1 ? [fold] : []), ...chips, ...(run.timers?.length ? [timers] : []), ...links);
    setTabStop(box.children[Math.max(focus, 0)]);
    box.children[focus]?.focus();
  }

  // The tab key reaches one of the lanes, and the arrow keys lead to the others.
  function setTabStop(lane) {
    for (const other of lane.parentElement.children) other.tabIndex = other === lane ? 0 : -1;
  }

  function renderWindow() {
    const [first, last] = [rows[0], rows.at(-1)];
    status.value = first ? `events ${count(first.step)} to ${count(last.step)} of ${count(steps)}` : "no messages";
    const [earlier, later] = root.querySelectorAll(".window > button");
    earlier.disabled = !first || first.step === 0;
    later.disabled = !first || last.step === steps - 1;
  }

  // Marks the row of the selected event, its arrows and its node.
  function renderCursor() {
    picture.querySelectorAll(".here").forEach((shape) => shape.classList.remove("here"));
    picture.querySelector(".cursor")?.remove();
    root.querySelectorAll(".names span").forEach((label) => label.classList.toggle("chosen", label.textContent === player.node));
    const row = rows.findIndex(({ step }) => step === player.step);
    if (row < 0) return;
    picture.querySelector(".paper").after(svg("rect", { class: "cursor", x: 0, y: layout.heights[row] - ROW / 2, width: "100%", height: ROW }));
    picture.querySelectorAll(`[data-sent="${player.step}"], [data-end="${player.step}"]`).forEach((shape) => shape.classList.add("here"));
  }

  // Returns the row of the selected event, or of the next one if its lane is hidden; -1 after the last row.
  const selectedRow = () => rows.findIndex(({ step }) => step >= player.step);

  function scrollToCursor() {
    const row = selectedRow();
    const y = layout.heights.at(row);
    const { scrollTop, scrollLeft, clientHeight, clientWidth } = view;
    // The causes of an event are above it, so they get more room.
    if (y < scrollTop + TOP + ROW || y > scrollTop + clientHeight - 2 * ROW) view.scrollTop = y - clientHeight * 0.68;
    const [arrow] = rows[row]?.arrows ?? [];
    if (!arrow) return;
    const lanes = allLanes().filter((lane) => !hidden.has(lane));
    const [src, dest] = [arrow.src, arrow.dest].map((index) => layout.places[lanes.indexOf(laneOf(index))]);
    // Both ends of the message are in sight if they fit, or else the end at which the event happens.
    const ends = Math.abs(src - dest) <= clientWidth - NARROWEST ? [src, dest] : [arrow.sent === rows[row].step ? src : dest];
    const [left, right] = [Math.min(...ends) - NARROWEST / 2, Math.max(...ends) + NARROWEST / 2];
    if (left < scrollLeft || right > scrollLeft + clientWidth) view.scrollLeft = (left + right - clientWidth) / 2;
  }

  async function reopen() {
    if (await open(Math.max(player.step, 0), BEFORE)) scrollToCursor();
  }

  // Shows the selected event, in the current window or in a new one.
  function follow() {
    if (root.hidden) return;
    const row = selectedRow();
    const needsEarlier = row < MARGIN && rows[0]?.step > 0;
    const needsLater = row >= WINDOW - MARGIN && rows.at(-1).step < steps - 1;
    if (row < 0 || needsEarlier || needsLater) return reopen();
    // A window that is still loading is of an earlier selection.
    turn += 1;
    renderCursor();
    scrollToCursor();
  }

  // Shows the lanes of an event.
  async function reveal(step) {
    // The player reports a part that cannot be loaded.
    const arrows = await parts.at(step).catch(() => []);
    if (arrows.every(isShown)) return;
    for (const { src, dest } of arrows) [src, dest].forEach((index) => hidden.delete(laneOf(index)));
    hasTimers ||= arrows.some(isTimer);
    await reopen();
  }

  async function select(step) {
    await player.look(step);
    await reveal(step);
  }

  // Selects the next or the previous event whose lanes are shown.
  async function stepOn(direction) {
    const [next] = await gather(player.step + direction, direction, 1);
    if (next) player.look(next.step);
  }

  // Selects the next or the previous message of the search or, without a search, of the explanation.
  function nextFound(direction) {
    const isSearch = find(".search input").value.trim();
    const all = isSearch ? found.map(({ step }) => step) : [...cited.values(), failure?.timer, failure?.step].filter(Number.isInteger).sort((a, b) => a - b);
    const next = direction > 0 ? all.find((step) => step > player.step) : all.findLast((step) => step < player.step);
    const around = next ?? all.at(direction > 0 ? 0 : -1);
    if (around !== undefined) select(around);
  }

  // Marks the messages that match the search, first in the window and then in the whole run. A later
  // search replaces an earlier one.
  let searching = 0;
  async function mark() {
    const ticket = ++searching;
    const wanted = find(".search input").value.trim();
    const output = find(".search output");
    const matches = wanted ? matcher(wanted) : () => false;
    isFound = (arrow) => isMessage(arrow) && matches(arrow);
    found = [];
    render();
    player.timeline.mark("found", found);
    output.value = "";
    if (!wanted) return;
    try {
      const [, , value = wanted] = /^([\w-]+)[ :=]+(\S+)$/.exec(wanted) ?? [];
      for await (const [start, part] of parts.all(0, value)) {
        if (ticket !== searching) return;
        output.value = `searching, ${Math.round((100 * start) / steps)} %`;
        part.forEach((arrows, i) => {
          const arrow = arrows.find((arrow) => arrow.sent === start + i && isFound(arrow));
          if (arrow) found.push({ step: arrow.sent, time: arrow.sentAt });
        });
      }
    } catch (error) {
      output.value = error.message;
      return;
    }
    if (ticket !== searching) return;
    const number = (n, name) => `${count(n)} ${name}${n === 1 ? "" : "s"}`;
    output.value = number(found.length, "message") + (cut ? `; of ${number(cut, "long one")} only the beginning is kept` : "") + (parts.isWhole ? "" : ", as far as the page has them");
    player.timeline.mark("found", found);
  }

  // Returns the address of the window as a file.
  function save() {
    const copy = picture.cloneNode(true);
    copy.querySelector(".cursor")?.remove();
    copy.querySelectorAll(".here").forEach((shape) => shape.classList.remove("here"));
    // XML forbids these characters, even escaped.
    const text = new XMLSerializer().serializeToString(copy).replace(/[\0-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/g, "\ufffd");
    return URL.createObjectURL(new Blob([text], { type: "image/svg+xml" }));
  }

  find(".lanes").addEventListener("keydown", (pressed) => {
    const { key, target } = pressed;
    const next = { ArrowRight: target.nextElementSibling, ArrowLeft: target.previousElementSibling }[key];
    if (next === undefined) return;
    pressed.preventDefault();
    if (!next) return;
    setTabStop(next);
    next.focus();
  });
  // A click selects the event of its row, or the sending of an arrow that crosses the row.
  picture.addEventListener("click", ({ target, clientY }) => {
    const y = clientY - picture.getBoundingClientRect().top;
    const row = rows.find((_, i) => Math.abs(layout.heights[i] - y) <= ROW / 2);
    const { sent, end } = target.closest(".message")?.dataset ?? {};
    const step = sent === undefined || end === `${row?.step}` ? row?.step : Number(sent);
    if (step !== undefined) player.look(step);
  });
  root.querySelectorAll(".window > button").forEach((button) => button.addEventListener("click", async () => {
    const next = button.value > 0 ? rows.at(-1).step + 1 : (await gather(rows[0].step - 1, -1, WINDOW))[0]?.step ?? 0;
    if (await open(next)) view.scrollTop = 0;
  }));
  search.addEventListener("submit", (event) => { event.preventDefault(); nextFound(1); });
  search.addEventListener("input", mark);
  search.querySelectorAll("button").forEach((button) => button.addEventListener("click", () => nextFound(Number(button.value))));
  find("a.save").addEventListener("click", ({ target }) => (target.href = save()));

  // Draws the diagram again, for another size or another followed value.
  function redraw() {
    if (root.hidden) return;
    if (rows.length) render();
    follow();
  }
  return { follow, redraw, reveal, stepOn, nextFound };
}
