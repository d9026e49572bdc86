#!/usr/bin/env -S python3 -S -E
"""A node for broadcast and lin-kv in virtual time. It replies at once, and sends each change to its peers once."""
import json
import sys

me, peers, values, registers = "", [], [], {}


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}))


def apply(src, change):
    if "message" in change:
        values.append(change["message"])
    else:
        registers[change["key"]] = change["value"]
    print(f"{src} brings {json.dumps(change)}", file=sys.stderr, flush=True)


def share(src, change):
    apply(src, change)
    for peer in peers:
        send(peer, {"type": "copy", "change": change})


def reply(src, body):
    kind, key = body["type"], body.get("key")
    if kind == "init":
        peers.extend(node for node in body["node_ids"] if node != me)
    elif kind == "broadcast":
        share(src, {"message": body["message"]})
    elif kind == "write":
        share(src, {"key": key, "value": body["value"]})
    elif key is not None and key not in registers:
        return {"type": "error", "code": 20}
    elif kind == "read":
        return {"messages": values} if key is None else {"value": registers[key]}
    elif kind == "cas" and registers[key] != body["from"]:
        return {"type": "error", "code": 22}
    elif kind == "cas":
        share(src, {"key": key, "value": body["to"]})
    return {}


for line in sys.stdin:
    turn = json.loads(line)
    me, clock = turn["dest"], turn["body"]
    for _ in range(clock["messages"]):
        message = json.loads(sys.stdin.readline())
        src, body = message["src"], message["body"]
        if body["type"] == "copy":
            apply(src, body["change"])
        else:
            send(src, {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **reply(src, body)})
    state = json.dumps({"values": values, "registers": registers})
    send("clock", {"type": "clock_ok", "in_reply_to": clock["msg_id"], "next": None, "state": state})
    sys.stdout.flush()
