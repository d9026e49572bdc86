// Reproduces a run: its command, and a button that runs it with another fate of a message.

// An element with text content.
function element(tag, textContent, className = "") {
  return Object.assign(document.createElement(tag), { textContent, className });
}

function link(text, href) {
  return Object.assign(element("a", text), { href });
}

// On a page of `glomer serve`, adds the link to its list. `links.js` beside the page sets `links`.
function linkServer() {
  if (globalThis.links?.token) document.querySelector(".brand").prepend(link("All runs", "/"), " / ");
}

// A button that copies the string that `shown` displays. Browsers may refuse, and then select it.
function copyButton(shown, text = "Copy") {
  const button = Object.assign(element("button", text), { type: "button" });
  button.addEventListener("click", async () => {
    try {
      await navigator.clipboard.writeText(shown.textContent);
      button.textContent = "Copied";
    } catch {
      getSelection().selectAllChildren(shown);
      button.textContent = "Selected: press Ctrl+C";
    }
  });
  return button;
}

// A row with the command that reproduces a run with a change to a message. On a page of `glomer serve`,
// which knows the secret of its server, a button does it. `folder` leads to the run.
function whatIf(change, replay, folder = "") {
  const command = element("pre", withChange(replay, change), "replay");
  const row = element("div", "", "what-if");
  row.append(...rerun(change, folder), copyButton(command, "Copy the command"), command);
  return row;
}

function withChange(replay, change) {
  // The words of the command, each with its quotes.
  const words = replay.match(/(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\])+/gs) ?? [];
  const quoted = /^[\w.:@+-]+$/.test(change) ? change : `'${change.replaceAll("'", "'\\''")}'`;
  // `cargo test` has no options of Glomer.
  if (replay.startsWith("GLOMER_")) {
    return [`GLOMER_WHAT_IF=${quoted}`, ...words.filter((word) => !word.startsWith("GLOMER_WHAT_IF="))].join(" ");
  }
  // Arguments of the node come last.
  const end = words.includes("--") ? words.indexOf("--") : words.length;
  return [...words.slice(0, end), "--what-if", quoted, ...words.slice(end)].join(" ");
}

function rerun(change, folder) {
  const token = globalThis.links?.token;
  if (!token) return [];
  const form = Object.assign(document.createElement("form"), { method: "post", action: "/what-if" });
  const run = new URL(`${folder}index.html`, location).pathname;
  const hidden = Object.entries({ token, run, change })
    .map(([name, value]) => Object.assign(document.createElement("input"), { type: "hidden", name, value }));
  const button = document.createElement("button");
  const rest = () => Object.assign(button, { disabled: false, textContent: "Run it and compare" });
  rest();
  form.addEventListener("submit", () => Object.assign(button, { disabled: true, textContent: "Running …" }));
  // Who comes back from the comparison may want another.
  window.addEventListener("pageshow", rest);
  form.append(...hidden, button);
  return [form];
}
