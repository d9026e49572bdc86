#!/usr/bin/env -S python3 -S -E
"""A node for the challenges 1, 3a and 4. Its arguments name variants, which tests of `glomer challenge` use."""
import json
import os
import sys

has = set(sys.argv[1:]).__contains__
SECOND = 1_000_000_000  # nanoseconds
me, nodes, now, values, waiting, requests = "", [], 0, [], {}, 0
sums, next_gossip, shows_state = {}, None, None


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}))


def ask_store(client, request, losses, **body):
    global requests
    requests += 1
    waiting[requests] = (client, request, losses)
    send("lin-kv", key="sum", msg_id=requests, **body)


def count_in_store(reply, client, request, losses):
    total = reply.get("value", 0)
    if request["type"] == "read":
        return send(client, type="read_ok", in_reply_to=request["msg_id"], value=total)
    # The bug of `gives-up`: the tenth lost race counts as a success.
    if reply["type"] == "cas_ok" or reply.get("code") == 22 and losses == 9 and has("gives-up"):
        return send(client, type="add_ok", in_reply_to=request["msg_id"])
    if reply.get("code") == 22:
        return ask_store(client, request, losses + 1, type="read")
    change = {"from": total, "to": total + request["delta"], "create_if_not_exists": True}
    ask_store(client, request, losses, type="cas", **change)


def handle(src, body):
    global nodes, requests, next_gossip
    kind, answer = body["type"], {}
    if kind == "gossip":
        return sums.update({src: body["sum"]})
    if src == "lin-kv":
        return count_in_store(body, *waiting.pop(body["in_reply_to"]))
    if src == "lin-tso" and has("in-order"):
        # The bug: a reply that a later one has overtaken counts as a copy.
        src, request, delta = waiting.pop(body["in_reply_to"])
        if body["in_reply_to"] > max(values, default=0):
            values[:], sums[me] = [body["in_reply_to"]], sums.get(me, 0) + delta
        next_gossip = next_gossip or now + SECOND
        return send(src, type="add_ok", in_reply_to=request)
    if src == "lin-tso":
        # The bug: another addition may have ended in the meantime.
        src, request, sums[me] = waiting.pop(body["in_reply_to"])
        next_gossip = next_gossip or now + SECOND
        return send(src, type="add_ok", in_reply_to=request)

    requests += 1
    if has("late") and len(values) == 1 and now > values[0][2] + 6 * SECOND:
        values.append(send(values[0][0], type="read_ok", in_reply_to=values[0][1], value=0))
    if kind == "init":
        nodes = body["node_ids"]
        for _ in range(40_000 if has("chatty") else 0):
            send(me, type="gossip", sum=0)
        print("starting", file=sys.stderr)
    elif kind == "topology":
        pass
    elif has("in-store"):
        return ask_store(src, body, 0, type="read")
    elif now < 12 * SECOND and (has("refuses-at-first") or has("rejects-at-first")):
        answer = {"type": "error", "code": 10 if has("rejects-at-first") else 11}
    elif kind == "broadcast" and has("pauses") and len(values) > 9 and now < 60 * SECOND:
        answer = {"type": "error", "code": 11}
    elif kind == "add" and has("late"):
        sums[me], next_gossip = sums.get(me, 0) + body["delta"], next_gossip or now + SECOND
    elif kind == "add":
        waiting[requests] = (src, body["msg_id"], body["delta"] + (0 if has("in-order") else sums.get(me, 0)))
        return send("lin-tso", type="ts", msg_id=requests)
    elif kind == "echo":
        answer = {"echo": body["echo"]}
    elif kind == "broadcast":
        values.append(body["message"])
    elif has("late") and 15 * SECOND < now < 20 * SECOND and not values:
        return values.append((src, body["msg_id"], now))
    elif has("counter"):
        answer = {"value": sum(sums.values())}
    else:
        answer = {"messages": [] if has("forgets") or has("batches") and now < 25 * SECOND else values}
    send(src, **{"type": kind + "_ok", "in_reply_to": body["msg_id"], **answer})


for line in sys.stdin:
    turn = json.loads(line)
    me, clock = turn["dest"], turn["body"]
    now = clock["now"]
    if shows_state is None:
        shows_state = bool(clock.get("state"))
        with open(os.path.join(os.path.dirname(__file__), "starts"), "a") as file:
            file.write(f"{shows_state}\n")
    if next_gossip and next_gossip <= now:
        next_gossip = now + SECOND
        for peer in [node for node in nodes if node != me]:
            send(peer, type="gossip", sum=sums[me])
    for _ in range(clock["messages"]):
        message = json.loads(sys.stdin.readline())
        handle(message["src"], message["body"])
    state = {"state": f"{len(values)} values"} if shows_state else {}
    send("clock", type="clock_ok", in_reply_to=clock["msg_id"], next=next_gossip, **state)
    sys.stdout.flush()
