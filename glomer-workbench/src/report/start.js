// Connects the panes of a run's page to the player, the keys and the address.
{
  const find = (selector) => document.querySelector(selector);
  linkServer();
  for (const { address, text, detail } of globalThis.links?.related ?? []) {
    const line = element("p", detail ? `: ${detail}` : "");
    line.prepend(link(text, address));
    find("#time").before(line);
  }

  const run = readRun();
  const tabs = new Tabs();
  const player = new Player(document.body, [run]);
  const { operations } = player;
  const diagram = find("#messages") && showDiagram(find("#messages"), run, player);
  const bars = find("#operations") && new Bars(find("#operations"), operations, run.scene.conflict, player);
  const table = find("#history") && new HistoryTable(find("#history"), (index) => operations.find(index) && player.select(operations.find(index)), remember);

  document.querySelectorAll("pre.replay").forEach((command) => command.after(copyButton(command)));
  const remedy = find(".remedy");
  if (remedy && run.scene.replay) remedy.append(whatIf(remedy.dataset.change, run.scene.replay));

  // The panes draw nothing before the player has its first moment.
  let isOpen = false;
  const showRow = () => table?.show((player.operation ?? operations.at(player.time))?.index);
  player.addEventListener("select", () => {
    const isFirst = !isOpen;
    isOpen = true;
    // The bars come first, because their height decides the room of the diagram.
    bars?.follow();
    diagram?.follow();
    showRow();
    const anchors = [`#${player.place}`, `#moment-${player.step}`];
    for (const sentence of document.querySelectorAll(".because")) {
      sentence.classList.toggle("current", [...sentence.querySelectorAll("a")].some(({ hash }) => anchors.includes(hash)));
    }
    // The pane opens at its headline. In a narrow window, it does not scroll by itself, and the whole page would move.
    const why = document.querySelector("#why");
    if (!isFirst && why.scrollHeight > why.clientHeight) why.querySelector(".trail .current")?.scrollIntoView({ block: "nearest" });
  });
  player.addEventListener("follow", () => diagram?.redraw());
  player.addEventListener("rest", remember);
  player.addEventListener("operations", redraw);

  function remember() {
    player.remember([...(tabs.isFirst ? [] : [["tab", tabs.name]]), ...(table?.query ?? [])]);
  }

  function redraw() {
    if (!isOpen) return;
    bars?.redraw();
    diagram?.redraw();
    showRow();
  }
  window.addEventListener("resize", redraw);

  // Shows the tab that the address names. For a moment, it leaves a tab that cannot show the moment.
  function recallTab() {
    const { name, query, isWhole } = readAddress();
    if (isWhole) {
      tabs.showFirst();
      table?.recall(query);
    }
    if (tabs.show(query.get("tab") ?? name)) return;
    const [, what] = /^(moment|event|time|op|step|follow)-/.exec(name) ?? [];
    if (what === "event" ? find("#messages")?.hidden : what && tabs.isWide) {
      (what === "op" ? ["operations", "history"] : ["messages", "operations"]).some((tab) => tabs.show(tab));
    }
  }

  async function recall() {
    const before = tabs.name;
    recallTab();
    if (tabs.name !== before) redraw();
    const { name, isWhole } = readAddress();
    if (await player.recall()) find(".main").scrollIntoView({ block: "nearest" });
    if (name.startsWith("event-")) diagram?.reveal(player.step);
    if (!isWhole) remember();
  }
  onAddress(recall);

  // The whole sentence selects its moment.
  find("#why").addEventListener("click", ({ target }) => {
    if (!target.closest("a") && getSelection().isCollapsed) target.closest(".because")?.querySelector("a")?.click();
  });

  onKeys((pressed) => {
    const { key, target } = pressed;
    const hasDiagram = find("#messages")?.hidden === false;
    const stepOn = (direction) => () => (hasDiagram && run.steps ? diagram : player).stepOn(direction);
    // These keys scroll a text that has the focus.
    const isScrolling = /^(ArrowUp|ArrowDown|Home|End| )$/.test(key) && (tabs.isWide || target.closest?.(".table-view"));
    if (isScrolling) return undefined;
    const shortcuts = { ArrowDown: stepOn(1), ArrowUp: stepOn(-1), n: () => diagram?.nextFound(1), N: () => diagram?.nextFound(-1) };
    return shortcuts[key] ?? player.actionOf(pressed);
  });

  recallTab();
  // A traceback is at the end of its log.
  const traceback = find("#logs details[open] pre");
  traceback?.scrollTo(0, traceback.scrollHeight);
  traceback?.scrollIntoView({ block: "end" });
  player.open();
}
