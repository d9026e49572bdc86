#!/usr/bin/env -S python3 -S -E
"""Nodes for the challenges 2, 3, 4 and 6. The argument names a variant, which `tests/it/challenge/worst_cases.rs` explains.

A handler is a generator. It yields a service and a body to call that service, or a number of seconds to sleep.
"""
import heapq
import itertools
import json
import sys
import time

variant = sys.argv[1]
SECOND = 1_000_000_000  # nanoseconds
me, nodes, peers, now, own_sum = "", [], [], 0, 0
numbers, waiting, timers = itertools.count(1), {}, []
values, unconfirmed, handled, arrivals, sums, registers = set(), {}, set(), [], {}, {}


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}))


def advance(task, answer=None):
    match next(task, None) if answer is None else task.send(answer):
        case (dest, body):
            number = next(numbers)
            waiting[number] = task
            send(dest, {**body, "msg_id": number})
        case float(seconds):
            heapq.heappush(timers, (now + int(seconds * SECOND), next(numbers), task))


def serve(src, body):
    answer = yield from globals()[body["type"]](body)
    if "msg_id" in body:
        send(src, {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **(answer or {})})
    yield


def init(body):
    nodes.extend(body["node_ids"])
    peers.extend(node for node in nodes if node != me)
    if variant == "polls":
        advance(poll())
    yield from ()


def topology(_):
    yield from ()
    if variant == "sleeps":
        time.sleep(0.001)


def generate(_):
    yield from ()
    clock = time.time_ns()
    return {"id": [clock // 1_000_000, next(numbers)] if variant == "clock-and-count" else clock}


def broadcast(body):
    yield from ()
    if variant == "skips-known-ids" and body["msg_id"] in handled:
        return
    if variant == "skips-close-ones" and arrivals and arrivals[-1] > now - SECOND // 100:
        return
    if variant == "small-buffer" and sum(at > now - SECOND // 2 for at in arrivals) >= 12:
        return
    arrivals.append(now)
    handled.add(body["msg_id"])
    values.add(body["message"])
    for peer in peers:
        unconfirmed[peer, body["message"]] = True
        advance(resend(peer, body["message"]))


def resend(peer, value):
    began, pause = now, 0.5
    while (peer, value) in unconfirmed and not (variant == "expires" and now > began + 18 * SECOND):
        send(peer, {"type": "copy", "value": value, "from": me})
        yield pause
        pause = min(2 * pause, 8.0) if variant == "backs-off" else pause


def copy(body):
    yield from ()
    if variant == "trips-over-copies" and body["value"] in values and now < 2 * SECOND:
        values.add(-1)
    values.add(body["value"])
    send(body["from"], {"type": "confirm", "value": body["value"], "from": me})


def confirm(body):
    yield from ()
    unconfirmed.pop((body["from"], body["value"]), None)


def add(body):
    global own_sum
    own_sum += body["delta"]
    # Writes may overtake each other, so each replaces only a smaller sum.
    while (stored := (yield "seq-kv", {"type": "read", "key": me}).get("value", 0)) < own_sum:
        yield "seq-kv", {"type": "cas", "key": me, "from": stored, "to": own_sum, "create_if_not_exists": True}


def read_sums():
    for node in nodes:
        found = yield "seq-kv", {"type": "read", "key": node}
        sums[node] = max(sums.get(node, 0), found.get("value", 0))


def poll():
    while True:
        yield 4.0
        yield from read_sums()


def read(_):
    if variant not in ("polls", "reads-often", "writes-constant", "writes-again"):
        return {"messages": sorted(values)}
    if variant.startswith("writes"):
        yield "seq-kv", {"type": "write", "key": "fence" + me, "value": 0 if variant == "writes-constant" else next(numbers)}
    for _ in range({"polls": 0, "reads-often": 12}.get(variant, 1)):
        yield from read_sums()
    return {"value": sum(sums.values())}


def txn(body):
    """Applies a transaction at once, and sends its writes to the other node."""
    yield from ()
    written = {}
    for step in body["txn"]:
        if step[0] == "w":
            written[step[1]] = step[2]
        else:
            step[2] = written.get(step[1], registers.get(step[1], (0, None))[1])
    # The bug of `stamps-each-key`: a transaction may be the later one for only some of its keys.
    stamps = {key: [registers.get(key, ([0], None))[0][0] + 1 if variant == "stamps-each-key" else now, me, next(numbers)] for key in written}
    writes = {"type": "store", "writes": [[key, stamps[key], value] for key, value in written.items()]}
    yield from store(writes)
    for peer in peers if written else []:
        send(peer, writes)
    return {"txn": body["txn"]}


def store(body):
    yield from ()
    for key, stamp, value in body["writes"]:
        if key not in registers or stamp > registers[key][0]:
            registers[key] = stamp, value


for line in sys.stdin:
    turn = json.loads(line)
    me, clock = turn["dest"], turn["body"]
    now = clock["now"]
    while timers and timers[0][0] <= now:
        advance(heapq.heappop(timers)[2])
    for _ in range(clock["messages"]):
        message = json.loads(sys.stdin.readline())
        if "in_reply_to" in message["body"]:
            advance(waiting.pop(message["body"]["in_reply_to"]), message["body"])
        else:
            advance(serve(message["src"], message["body"]))
    send("clock", {"type": "clock_ok", "in_reply_to": clock["msg_id"], "next": timers[0][0] if timers else None})
    sys.stdout.flush()
