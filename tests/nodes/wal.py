#!/usr/bin/python3 -S
"""A g-set on one node, in a log with checksums and snapshots. Its argument names a bug, or is `right`."""
import json, os, sys, zlib

BUG = sys.argv[1]
SNAPSHOT_EVERY = 10
os.chdir(os.environ["GLOMER_DISK"])


def sync(path: str) -> None:
    file = os.open(path, os.O_RDONLY)
    os.fsync(file)
    os.close(file)


def write(path: str, flags: int, data: bytes, syncs: bool = True) -> None:
    file = os.open(path, os.O_WRONLY | os.O_CREAT | flags)
    os.write(file, data)
    if syncs:
        os.fsync(file)
    os.close(file)


def records(elements: list[int]) -> bytes:
    return b"".join(b"%10d%10d" % (element, zlib.crc32(b"%10d" % element)) for element in elements)


def load(path: str) -> list[int]:
    data = open(path, "rb").read() if os.path.exists(path) else b""
    found = []
    for start in range(0, len(data) - 19, 20):
        element, checksum = data[start : start + 10], data[start + 10 : start + 20]
        if checksum != b"%10d" % zlib.crc32(element) and BUG != "no-checksum":
            break
        found.append(int(element))
    return found


def recover() -> list[int]:
    found = load("log")
    is_torn = os.path.exists("log") and os.path.getsize("log") > 20 * len(found)
    if BUG == "recovery-rewrites" or BUG == "repair-rewrites" and is_torn:
        write("log", os.O_TRUNC, records(found))
    elif is_torn and BUG != "keeps-torn-tail":
        os.truncate("log", 20 * len(found))
    if BUG == "promotes-new-snapshot" and os.path.exists("new"):
        os.rename("new", "snapshot")
    write("log", 0, b"", BUG != "shows-unsynced")
    sync(".")
    return found


def compact() -> None:
    if BUG == "truncates-first":
        write("log", os.O_TRUNC, b"")
    if BUG == "snapshot-in-place":
        write("snapshot", os.O_TRUNC, records(elements))
    else:
        write("new", os.O_TRUNC, records(elements), BUG != "syncs-after-rename")
        if BUG == "removes-first" and os.path.exists("snapshot"):
            os.remove("snapshot")
        os.rename("new", "snapshot")
        if BUG != "no-folder-sync":
            sync("snapshot" if BUG == "syncs-after-rename" else ".")
    write("log", os.O_TRUNC, b"")


elements = sorted(set(recover() + load("snapshot")))
for request in map(json.loads, sys.stdin):
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "add":
        elements.append(body["element"])
        write("log", os.O_APPEND, records(elements[-1:]))
        if os.path.getsize("log") >= 20 * SNAPSHOT_EVERY:
            compact()
    elif body["type"] == "read":
        reply["value"] = elements
    os.write(1, (json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}) + "\n").encode())
