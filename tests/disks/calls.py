"""Draws and performs sequences of calls on files, and describes the folder that they leave.

A call is a list of words, such as ["rename", "a", "d/c"]. Each write fills one page with a letter of its own.
"""
import ctypes, mmap, os, random

PAGE = 4096
LIBC = ctypes.CDLL(None, use_errno=True)

# What is durable before each sequence. A file has a letter for each page, and a folder has None.
START = {"a": "AB", "d": None, "d/b": "CD"}

CHANGES = ["create", "mkdir", "append", "overwrite", "preallocate", "truncate", "rename", "rename", "rename-folder", "remove"]
SYNCED_WRITES = ["append-dsync", "overwrite-dsync", "overwrite-sync", "overwrite-msync"]
SYNCS = ["fsync", "fsync", "fsync", "fdatasync", "fdatasync", "fdatasync", "fsync-folder", "fsync-folder", "fdatasync-folder", "sync-range"]


def draw(seed):
    """Returns a sequence of calls that all succeed."""
    rng = random.Random(seed)
    # Only `random` itself is the same in all versions of Python.
    pick = lambda choices: choices[int(rng.random() * len(choices))]
    pages = {path: text and len(text) for path, text in START.items()}
    calls, length, last = [], pick([3, 4, 5, 6, 7]), None
    while len(calls) < length:
        files = sorted(path for path in pages if pages[path] is not None)
        folders = sorted(set(pages) - set(files))
        is_sync = len(calls) == length - 1 or calls and rng.random() < 0.25
        kind = pick(SYNCS + SYNCED_WRITES if is_sync else CHANGES)
        if is_sync and rng.random() < 0.02:
            kind = "syncfs"
        # Programs mostly continue with the file that they have just used.
        file = last if last in files and rng.random() < 0.6 else pick(files or [None])
        parent = pick([""] + [folder + "/" for folder in folders])
        name, folder, new_folder = parent + pick("abc"), pick(folders or [None]), parent + pick("def")
        letter = "stuvwxyz"[len(calls)]

        if kind == "syncfs":
            call = []
        elif kind.endswith("sync-folder"):
            call = [pick(["."] + folders)]
        elif kind == "create" and name not in pages:
            call, pages[name], last = [name], 0, name
        elif kind == "mkdir" and new_folder not in pages:
            call, pages[new_folder] = [new_folder], None
        elif kind == "rename-folder" and folder and new_folder not in pages and not new_folder.startswith(folder + "/"):
            call = [folder, new_folder]
            moved = lambda path: new_folder + path[len(folder):] if path and (path + "/").startswith(folder + "/") else path
            pages, last = {moved(path): size for path, size in pages.items()}, moved(last)
        elif file is None or kind in ("create", "mkdir", "rename-folder"):
            continue
        elif kind == "rename" and name != file:
            call, pages[name], last = [file, name], pages.pop(file), name
        elif kind == "remove":
            call = [file]
            del pages[file]
        elif kind.startswith("append"):
            call, pages[file], last = [file, str(pages[file]), letter], pages[file] + 1, file
        elif kind.startswith("overwrite") and pages[file]:
            call, last = [file, str(pick(range(pages[file]))), letter], file
        elif kind == "preallocate" or kind == "truncate" and pages[file]:
            pages[file] += 2 if kind == "preallocate" else -1
            call, last = [file, str(pages[file])], file
        elif kind in SYNCS:
            call = [file]
        else:
            continue
        calls.append([kind] + call)
    return calls


def parse(text):
    """Reads a sequence such as "create c, fsync c"."""
    return [call.split() for call in text.split(", ")]


def prepare():
    """Fills the current folder. The caller must sync it."""
    for path, text in START.items():
        if text is None:
            os.mkdir(path)
        else:
            with open(path, "wb") as file:
                file.write(b"".join(letter.encode() * PAGE for letter in text))


def perform(kind, path=".", other=None, letter=None):
    """Performs a call in the current folder."""
    if kind.startswith("rename"):
        return os.rename(path, other)
    if kind in ("mkdir", "remove"):
        return getattr(os, kind)(path)

    verb, _, sync = kind.partition("-")
    flags = os.O_RDONLY if os.path.isdir(path) else os.O_RDWR | os.O_CREAT
    file = os.open(path, flags | {"dsync": os.O_DSYNC, "sync": os.O_SYNC}.get(sync, 0))
    if sync == "msync":
        with mmap.mmap(file, 0) as mapped:
            start = int(other) * PAGE
            mapped[start : start + PAGE] = letter.encode() * PAGE
            mapped.flush(start, PAGE)
    elif verb in ("append", "overwrite"):
        os.pwrite(file, letter.encode() * PAGE, int(other) * PAGE)
    elif verb == "preallocate":
        os.posix_fallocate(file, 0, int(other) * PAGE)
    elif verb == "truncate":
        os.ftruncate(file, int(other) * PAGE)
    elif verb in ("fsync", "fdatasync"):
        getattr(os, verb)(file)
    elif kind == "sync-range":
        assert LIBC.sync_file_range(file, ctypes.c_long(0), ctypes.c_long(0), 7) == 0
    elif kind == "syncfs":
        assert LIBC.syncfs(file) == 0
    else:
        assert kind == "create", kind
    os.close(file)


def describe(folder):
    """Returns a folder's content, like START. A page of zeros is "0", and a torn page is "?"."""
    found = {}
    for parent, folders, files in os.walk(folder):
        relative = lambda name: os.path.relpath(os.path.join(parent, name), folder)
        found.update((relative(name), None) for name in folders)
        for name in files:
            with open(os.path.join(parent, name), "rb") as file:
                pages = [set(page) for page in iter(lambda: file.read(PAGE), b"")]
            found[relative(name)] = "".join(chr(min(page) or ord("0")) if len(page) == 1 else "?" for page in pages)
    return dict(sorted(found.items()))
