#!/usr/bin/python3 -S
"""At each start, logs what each scenario left in its folder, and performs all scenarios again."""
import json, mmap, os, shutil, sys

OLD, NEW = b"o" * 512, b"n" * 512


def put(path: str, data: bytes, flags: int = 0, syncs: bool = False) -> None:
    file = os.open(path, os.O_WRONLY | os.O_CREAT | flags)
    os.write(file, data)
    if syncs:
        os.fdatasync(file)
    os.close(file)


def sync(path: str) -> None:
    file = os.open(path, os.O_RDONLY)
    os.fsync(file)
    os.close(file)


def mapped(syncs: bool) -> None:
    with open("a", "r+b") as file, mmap.mmap(file.fileno(), 0) as memory:
        memory[:] = b"new"
        if syncs:
            memory.flush()


def set_attributes() -> None:
    if HAS_TAGS:
        os.setxattr("a", "user.tag", b"tag")
    os.chmod("a", 0o400)
    os.utime("a", (1000, 1000))
    sync("a")


def attributes(path: str) -> str:
    about = os.stat(path)
    tag = os.getxattr(path, "user.tag").decode() if HAS_TAGS else "tag"
    return f" mode {about.st_mode & 0o777:o}, time {about.st_mtime:.0f}, {tag}"


try:
    os.setxattr(os.environ["GLOMER_DISK"], "user.tag", b"")
    HAS_TAGS = True
except OSError:
    HAS_TAGS = False

# Each scenario begins with the durable file `a`, which holds "old", and the durable folder `d`.
SCENARIOS = {
    "append": lambda: put("a", b"12", os.O_APPEND),
    "synced append": lambda: put("a", b"12", os.O_APPEND, True),
    "append with O_DSYNC": lambda: put("a", b"12", os.O_APPEND | os.O_DSYNC),
    "sectors": lambda: (put("a", OLD * 2, 0, True), put("a", NEW * 2)),
    "rewrite": lambda: put("a", b"ne", os.O_TRUNC),
    "growth": lambda: os.truncate("a", 5),
    "map": lambda: mapped(False),
    "synced map": lambda: mapped(True),
    "new file": lambda: put("b", b"x"),
    "synced file in new folders": lambda: (os.makedirs("e/f"), put("e/f/b", b"x", 0, True)),
    "synced copy": lambda: (shutil.copyfile("a", "b"), sync("b")),
    "removal": lambda: os.remove("a"),
    "synced removal": lambda: (os.remove("a"), sync(".")),
    "rename": lambda: (put("b", b"x", 0, True), os.rename("b", "a")),
    "sync of a renamed file": lambda: (put("b", b"x", 0, True), os.rename("b", "a"), sync("a")),
    "sync of a renamed folder": lambda: (os.rename("a", "d/a"), sync("d"), os.rename("d", "e"), sync("e")),
    "sync of a relinked file": lambda: (os.link("a", "b"), os.remove("a"), sync("b")),
    "rename of an unsynced file": lambda: (put("b", b"x"), os.rename("b", "a"), sync(".")),
    "rename between folders": lambda: (os.rename("a", "d/a"), sync(".")),
    "rename out of a removed folder": lambda: (
        os.renames("a", "d/a"), os.mkdir("e"), sync("."), os.renames("d/a", "e/a"), sync(".")
    ),
    "attributes": set_attributes,
    "rotation": lambda: (os.rename("a", "b"), put("a", b"x", 0, True)),
    "links": lambda: (os.link("a", "b"), os.symlink("a", "c"), sync("."), put("b", b"1", os.O_APPEND, True)),
}


def contents(folder: str) -> str:
    paths = sorted(os.path.join(parent, name) for parent, _, names in os.walk(folder) for name in names)
    text = " ".join(os.path.relpath(path, folder) + "=" + open(path).read() for path in paths)
    return text.replace(OLD.decode(), "[old]").replace(NEW.decode(), "[new]").replace("\0", "0")


folders = {name: os.path.join(os.environ["GLOMER_DISK"], name) for name in SCENARIOS}
for name, folder in folders.items():
    if os.path.exists(folder):
        found = contents(folder) + (attributes(folder + "/a") if name == "attributes" else "")
        print(json.dumps([name, found]), file=sys.stderr)
        shutil.rmtree(folder)
    os.makedirs(folder + "/d")
    put(folder + "/a", b"old")
os.sync()
for name, perform in SCENARIOS.items():
    os.chdir(folders[name])
    perform()
if sys.argv[1:] == ["moves-a-file-in"]:
    outside = os.path.dirname(os.path.normpath(os.environ["GLOMER_DISK"])) + "/outside"
    put(outside, b"x", 0, True)
    os.rename(outside, os.environ["GLOMER_DISK"] + "/inside")

for request in map(json.loads, sys.stdin):
    body = {**request["body"], "type": request["body"]["type"] + "_ok", "in_reply_to": request["body"]["msg_id"]}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)
