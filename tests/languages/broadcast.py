#!/usr/bin/env -S python3 -S -E
"""A node for the broadcast challenges. A thread sends each peer its unacknowledged values.

With `--flood`, the node sends each value once, without retries.
"""
import json
import sys
import threading
import time

flood = "--flood" in sys.argv
lock = threading.Lock()
me, seen, unacknowledged = "", set(), {}


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def learn(values):
    new = set(values) - seen
    seen.update(new)
    for peer, missing in unacknowledged.items():
        missing.update(new)
        if flood and new:
            send(peer, {"type": "gossip", "values": sorted(new)})


def gossip():
    while not flood:
        time.sleep(0.2)
        with lock:
            for peer, missing in unacknowledged.items():
                if missing:
                    send(peer, {"type": "gossip", "values": sorted(missing)})


for line in sys.stdin:
    message = json.loads(line)
    src, body = message["src"], message["body"]
    kind, reply = body["type"], {}
    with lock:
        if kind == "init":
            me = body["node_id"]
            unacknowledged = {node: set() for node in body["node_ids"] if node != me}
            threading.Thread(target=gossip, daemon=True).start()
        elif kind == "broadcast":
            learn([body["message"]])
        elif kind == "read":
            reply = {"messages": sorted(seen)}
        elif kind == "gossip":
            learn(body["values"])
            send(src, {"type": "gossip_ok", "values": body["values"]})
            continue
        elif kind == "gossip_ok":
            unacknowledged[src].difference_update(body["values"])
            continue
        send(src, {"type": kind + "_ok", "in_reply_to": body["msg_id"], **reply})
