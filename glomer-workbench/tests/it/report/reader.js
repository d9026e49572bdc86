// Opens a page, runs a script in it, and writes the result to this document.
async function runScript(address, width, height, script) {
  const frame = document.createElement("iframe");
  Object.assign(frame.style, { width: `${width}px`, height: `${height}px`, border: "0" });
  const loaded = new Promise((resolve) => (frame.onload = resolve));
  frame.src = address;
  document.body.append(frame);
  await loaded;
  const [page, window] = [frame.contentDocument, frame.contentWindow];
  const find = (selector) => page.querySelector(selector);
  const all = (selector) => [...page.querySelectorAll(selector)];
  const until = async (condition) => {
    for (let tries = 0; tries < 1000; tries++) {
      const met = condition();
      if (met) return met;
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
    throw new Error(`${address}: condition not met: ${condition}`);
  };
  const press = (key, shiftKey) => page.body.dispatchEvent(new window.KeyboardEvent("keydown", { key, shiftKey, bubbles: true }));
  const seek = (share) => {
    const { left, width } = find(".timeline .track").getBoundingClientRect();
    for (const type of ["pointerdown", "pointerup"]) {
      find(".timeline").dispatchEvent(new window.PointerEvent(type, { clientX: left + share * width, bubbles: true }));
    }
  };
  const saved = async () => {
    const link = find("a.save");
    link.addEventListener("click", (event) => event.preventDefault(), { once: true });
    link.click();
    return (await fetch(link.href)).text();
  };
  await until(() => find(".now").value && (!find("#messages:not([hidden])") || find(".lamport .paper") || /another version/.test(find(".now").value)));
  const result = await script({ page, window, find, all, until, press, seek, saved });
  frame.remove();
  const line = document.createElement("pre");
  line.textContent = JSON.stringify(result ?? null);
  document.body.append(line);
}
