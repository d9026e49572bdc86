// The page that compares two runs, whose folders their headings name.
const folders = [...document.querySelectorAll("[data-folder]")].map(({ dataset }) => dataset.folder);
const root = document.querySelector(".compare");
root.hidden = false;
const player = new Player(root, ["left-", "right-"].map((prefix, i) => readRun(prefix, folders[i])));
player.addEventListener("rest", () => window.history.replaceState(null, "", `#${player.place}`));
onKeys((pressed) => player.actionOf(pressed));
onAddress(() => player.recall(location.hash));
player.open();
