#!/usr/bin/python3 -S
"""A g-set on one node. Its argument says how it stores the elements."""
import json, os, sys

HOW = sys.argv[1]
FOLDER = os.environ["GLOMER_DISK"]
PATH = FOLDER + "/set"


def write(path: str, flags: int, elements: list[int], syncs: bool = True) -> None:
    file = os.open(path, os.O_WRONLY | os.O_CREAT | flags)
    os.write(file, "".join(f"{element}\n" for element in elements).encode())
    if syncs:
        os.fsync(file)
    os.close(file)


def replace(elements: list[int], syncs_file: bool, syncs_folder: bool) -> None:
    write(PATH + ".new", os.O_TRUNC, elements, syncs_file)
    os.rename(PATH + ".new", PATH)
    if syncs_folder:
        folder = os.open(FOLDER, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)


def load() -> list[int]:
    """Drops a torn last line, and syncs what a killed process may have left unsynced."""
    with open(PATH, "a+") as file:
        file.seek(0)
        whole = file.read().rpartition("\n")
        file.truncate(len(whole[0] + whole[1]))
        os.fsync(file)
    return [int(line) for line in whole[0].split()]


def reply(request: dict, **fields: object) -> None:
    body = {"type": request["body"]["type"] + "_ok", "in_reply_to": request["body"]["msg_id"], **fields}
    os.write(1, (json.dumps({"src": request["dest"], "dest": request["src"], "body": body}) + "\n").encode())


elements = load()
if HOW == "renames":
    replace(elements, True, True)
for request in map(json.loads, sys.stdin):
    if request["body"]["type"] != "add":
        reply(request, **({"value": elements} if request["body"]["type"] == "read" else {}))
        continue
    elements.append(request["body"]["element"])
    if HOW == "replies-first":
        reply(request)
    if HOW.startswith("renames"):
        replace(elements, HOW != "renames-unsynced-file", HOW != "renames-in-unsynced-folder")
    elif HOW == "rewrites":
        write(PATH, os.O_TRUNC, elements)
    else:
        write(PATH, os.O_APPEND, elements[-1:], HOW != "never-syncs")
    if HOW != "replies-first":
        reply(request)
