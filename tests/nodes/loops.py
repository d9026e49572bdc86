#!/usr/bin/python3 -S
"""A node for `broadcast` and `g-counter`. Its argument names a message loop, or is `right`.

ring       forwards each value to all neighbours but its origin and its sender, even if it already has the value
stale-cas  retries a `cas` with the value that has just failed
no-create  retries a `cas` for a key that nobody creates
"""
import json, sys

BUG = sys.argv[1]
values, neighbours, waiting, last_id = set(), [], {}, 0


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def ask_store(client, request, **body):
    global last_id
    last_id += 1
    waiting[last_id] = (client, request, body)
    send("lin-kv", **{**body, "key": "sum", "msg_id": last_id})


def continue_request(reply, client, request, asked):
    total = reply.get("value", 0)
    if request["type"] == "read":
        send(client, type="read_ok", in_reply_to=request["msg_id"], value=total)
    elif asked["type"] == "read":
        change = {"from": total, "to": total + request["delta"], "create_if_not_exists": BUG != "no-create"}
        ask_store(client, request, type="cas", **change)
    elif reply["type"] == "cas_ok":
        send(client, type="add_ok", in_reply_to=request["msg_id"])
    else:
        ask_store(client, request, **({"type": "read"} if BUG == "right" else asked))


def forward(value, src, origin):
    if BUG == "right" and value in values:
        return
    values.add(value)
    for peer in neighbours:
        if peer not in (src, origin):
            send(peer, type="forward", message=value, origin=origin)


is_counter = True
for line in sys.stdin:
    message = json.loads(line)
    me, src, body = message["dest"], message["src"], message["body"]
    kind, answer = body["type"], {}
    if "in_reply_to" in body:
        continue_request(body, *waiting.pop(body["in_reply_to"]))
        continue
    if kind == "topology":
        is_counter, neighbours = False, body["topology"][me]
    elif kind in ("broadcast", "forward"):
        forward(body["message"], src, body.get("origin", me))
    elif kind != "init" and is_counter:
        ask_store(src, body, type="read")
        continue
    elif kind == "read":
        answer = {"messages": sorted(values)}
    if "msg_id" in body:
        send(src, type=kind + "_ok", in_reply_to=body["msg_id"], **answer)
