// The page that compares two runs, whose folders their headings name.
const folders = [...document.querySelectorAll("[data-folder]")].map(({ dataset }) => dataset.folder);
const root = document.querySelector(".compare");
root.hidden = false;
linkServer();
const player = new Player(root, ["left-", "right-"].map((prefix, i) => readRun(prefix, folders[i])));
player.addEventListener("rest", () => player.remember());
onKeys((pressed) => player.actionOf(pressed));
onAddress(() => player.recall());
player.open();
