#!/usr/bin/env python3
"""A correct node for `echo` and `g-set`, whose event loop counts rounds instead of time.

Usage: poller.py select|read TYPE ROUNDS [wrong|mute]

It handles a message of this type after that many rounds, looks for input in each round, and blocks when it is idle.
With `wrong`, it echoes another value. With `mute`, it never finishes the message.
"""
import json
import os
import select
import sys

call, slow_type, rounds, *bugs = sys.argv[1:]
peers: list[str] = []
elements: set[int] = set()


def handle(message: dict) -> None:
    def send(dest: str, **body: object) -> None:
        print(json.dumps({"src": message["dest"], "dest": dest, "body": body}), flush=True)

    request, fields = message["body"], {}
    kind = request["type"]
    if kind == "init":
        peers.extend(node for node in request["node_ids"] if node != request["node_id"])
    elif kind == "echo":
        fields["echo"] = "other" if "wrong" in bugs else request["echo"]
    elif kind == "read":
        fields["value"] = sorted(elements)
    else:
        elements.add(request["element"])
        for peer in peers if kind == "add" else []:
            send(peer, type="copy", element=request["element"])
    if "msg_id" in request:
        send(message["src"], type=kind + "_ok", in_reply_to=request["msg_id"], **fields)


def read(blocks: bool) -> bytes:
    if blocks or call == "select":
        if not select.select([0], [], [], None if blocks else 0)[0]:
            return b""
    try:
        return os.read(0, 1 << 16) or sys.exit()
    except BlockingIOError:
        return b""


os.set_blocking(0, False)
waiting: list[tuple[int, dict]] = []
count, unfinished = 0, b""
while True:
    *lines, unfinished = (unfinished + read(blocks=not waiting)).split(b"\n")
    for message in map(json.loads, lines):
        if message["body"]["type"] == slow_type:
            waiting.append((count + int(rounds), message))
        else:
            handle(message)
    count += 1
    while waiting and waiting[0][0] <= count:
        _, message = waiting.pop(0)
        if "mute" not in bugs:
            handle(message)
