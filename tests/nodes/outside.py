#!/usr/bin/env python3
"""A set on one node. Its first argument says where it keeps its elements, and which other files it uses.

The second argument is a folder outside of its disk folder."""
import importlib, json, mmap, os, sys, tempfile

way, outside = sys.argv[1:3]
folder = outside if way in ("append", "replace", "database", "mapped") else "."
folder = tempfile.gettempdir() if way == "temporary" else folder
path = os.path.join(folder, "elements")


def load():
    if way == "database":
        return os.pread(os.open(path, os.O_RDWR | os.O_CREAT), 1 << 20, 0).split()
    if way == "mapped" and os.path.exists(path):
        return mmap.mmap(os.open(path, os.O_RDWR), 0)[:].split()
    return open(path).read().split() if os.path.exists(path) else []


def store(element):
    if way == "replace":
        with open(path + ".new", "w") as file:
            print(*elements, file=file)
        os.rename(path + ".new", path)
    else:
        with open(path, "a") as file:
            print(element, file=file, flush=True)
            if folder == ".":
                os.fsync(file.fileno())


def use_other_files():
    for log in logs:
        print("an addition", file=log, flush=True)
    # Python caches the module at its first import.
    importlib.import_module("helper")
    with open(os.path.join(outside, "scratch"), "w+") as scratch:
        scratch.write("anything")
        scratch.seek(0)
        scratch.read()


if way == "other-files":
    sys.dont_write_bytecode = False
    sys.path.append(outside)
    logs = [open(os.path.join(outside, "log"), "a+"), os.fdopen(os.open(os.path.join(outside, "log-2"), os.O_RDWR | os.O_CREAT), "w")]
    with open(os.path.join(outside, "starts"), "a+") as starts:
        starts.seek(0)
        print(len(starts.read()), file=starts)
elif way == "parent":
    open("../mine", "w").close()
elif way == "link" and not os.path.lexists("current"):
    os.symlink("elements", "current")

for request in map(json.loads, sys.stdin):
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "init":
        elements = [int(word) for word in load()]
    elif body["type"] == "add":
        elements.append(body["element"])
        store(body["element"])
        if way == "other-files":
            use_other_files()
    elif body["type"] == "read":
        reply["value"] = [] if way == "link" else elements
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
