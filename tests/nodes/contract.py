#!/usr/bin/env -S python3 -S -E
"""A plain solution of each workload. Its arguments name variants, which `tests/it/challenge/contract.rs` explains.

Sets, counters and registers gossip their whole state. n0 holds the logs, the lists and `lin-kv`.
"""
import json
import sys

has = set(sys.argv[1:]).__contains__
GOSSIP = 500_000_000  # nanoseconds
AT_N0 = {"send", "poll", "commit_offsets", "list_committed_offsets", "write", "cas"}

me, peers, now, next_gossip, requests = "", [], 0, None, 0
values, sums, logs, committed, store, versions, waiting = set(), {}, {}, {}, {}, {}, {}


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}))


def error(code):
    return {"type": "error", "code": code}


def echo(body):
    return {"echo": body["echo"][:8] if has("cuts-echo") else body["echo"]}


def generate(body):
    if has("ids-per-node"):
        return {"id": requests}
    return {"id": {"node": me, "count": [requests]} if has("compound-ids") else f"{me}-{requests}"}


def broadcast(body):
    values.add(body["message"])
    receivers = peers * (has("sends-once") + 2 * has("sends-twice"))
    if has("star"):
        receivers = peers if me == "n0" else ["n0"]
    for peer in receivers:
        send(peer, {"type": "value", "value": body["message"]})


def add(body):
    if "element" in body:
        return values.add(body["element"])
    if body["delta"] > 0 or not has("ignores-decrements"):
        count, total = sums.get(me, (0, 0))
        sums[me] = (count + 1, total + body["delta"])


def read(body):
    if "key" in body:
        if body["key"] not in store:
            return {"value": 0} if has("missing-is-0") else error(20)
        return {"value": store[body["key"]]}
    if has("counter"):
        return {"value": sums.get(me, (0, 0))[1] if has("own-sum") else sum(total for _, total in sums.values())}
    held = sorted(values, reverse=has("descending"))
    return {"value" if has("g-set") else "messages": held[-5:] if has("last-five") else held}


def write(body):
    store[body["key"]] = body["value"]


def cas(body):
    if body["key"] not in store:
        return error(20)
    if store[body["key"]] != body["from"] and not has("cas-always"):
        return error(22)
    store[body["key"]] = body["to"]


def send_message(body):
    log = logs.setdefault(body["key"], [])
    offset = 1000 + 7 * len(log) if has("sparse") else len(log) // (2 if has("offsets-twice") else 1)
    log.append([offset, body["msg"]])
    return {"offset": offset}


def in_order(entries):
    return list(entries)[:: -1 if has("backwards") else 1]


def until_unused(keys, variant):
    keys = in_order(keys)
    ends = [index for index, key in enumerate(keys) if key not in logs and has(variant)]
    return keys[: min(ends, default=None)]


def poll(body):
    if has("refuses-unused-keys") and any(key not in logs for key in body["offsets"]):
        return error(20)
    found = {}
    for key in until_unused(body["offsets"], "poll-stops-at-unused-key"):
        start = 0 if has("polls-from-0") else body["offsets"][key] + has("skips-first")
        found[key] = [entry for entry in logs.get(key, []) if entry[0] >= start][: 1 if has("one-message") else None]
        if not found[key] and has("stops-at-empty-key"):
            break
    if has("one-key"):
        found = dict([entry for entry in found.items() if entry[1]][:1])
    return {"msgs": found}


def commit_offsets(body):
    if has("commit-replaces"):
        committed.clear()
    for key, offset in in_order(body["offsets"].items())[: 1 if has("commits-one-key") else None]:
        if has("first-commit-stays") and key in committed or has("commits-rise") and offset < committed.get(key, 0):
            continue
        committed[key] = offset + has("lists-next")


def list_committed_offsets(body):
    if has("lists-log-ends"):
        return {"offsets": {key: len(logs[key]) - 1 for key in body["keys"] if key in logs}}
    keys = [key for key in until_unused(body["keys"], "list-stops-at-unused-key") if committed.get(key) or not has("omits-0")]
    keys = committed if has("lists-all") else keys[: 1 if has("lists-one-key") else None]
    return {"offsets": {key: committed.get(key, 0) for key in keys if key in committed or has("lists-0")}}


def txn(body):
    steps, writes = body["txn"], {}
    if len(steps) > 1 and has("single-steps"):
        return error(10)
    for step in steps:
        kind, key, value = step
        known = writes.get(key, store.get(key))
        if kind == "r":
            known = store.get(key) if has("reads-before-writes") else known
            step[2] = [] if known is None and has("empty-lists") else known
        else:
            writes[key] = (known or []) + [value] if kind == "append" else value

    if has("first-step-stays"):
        writes = {key: value for kind, key, value in reversed(steps) if kind == "w"}
    if writes and has("store-replaced"):
        store.clear()
    for number, (key, value) in enumerate(in_order(writes.items())):
        if number and has("stores-one-key") or key in store and has("first-write-stays"):
            continue
        if has("name-decides") and versions.get(key, [0, me])[1] > me:
            continue
        store[key] = max(value, store.get(key, 0)) if has("larger-wins") else value
        if not (number and has("replicates-one-key") or steps[-1][0] == "r" and has("last-step-decides")):
            versions[key] = [now + GOSSIP * (has("skewed-clocks") and me == "n0"), me]
    for key in sorted(store)[:-6] if has("evicts") else []:
        del store[key]
    for peer in peers if has("sends-once") else []:
        send(peer, {"type": "gossip", "values": [], "sums": {}, "store": [[key, store[key], versions[key]] for key in writes]})

    if has("omits-null-reads"):
        steps = [step for step in steps if step[2] is not None]
    if has("omits-writes"):
        steps = [step for step in steps if step[0] == "r"]
    return {"txn": sorted(steps, key=lambda step: step[1]) if has("sorts-steps") else steps}


def merge(body):
    values.update(body["values"])
    for node, entry in body["sums"].items():
        sums[node] = max(tuple(entry), sums.get(node, (0, 0)))
    for key, value, version in body["store"]:
        order = -1 if has("name-decides") else 1
        if key not in versions or version[::order] > versions[key][::order] and not has("replica-keeps-first"):
            store[key], versions[key] = value, version


def refusal(kind):
    is_write = kind in ("broadcast", "add", "txn", "write")
    if has("waits-for-leader") and now < 1_000_000_000:
        return error(11)
    if has("crashes-at-first") and now < 1_000_000_000:
        return error(13)
    if requests % 10 and (is_write and has("refuses-writes") or kind == "read" and has("refuses-reads")):
        return error(11)
    if requests % 2 and kind == "txn" and has("conflicts"):
        return error(30)


def is_for_n0(body):
    kind = body["type"]
    if has("keeps-to-itself") or "commit" in kind and has("commits-per-node"):
        return False
    return kind in AT_N0 or "key" in body or has("through-n0")


def handle(src, body):
    global peers, next_gossip, requests
    kind, answer = body["type"], None
    if "in_reply_to" in body:
        client, request = waiting.pop(body["in_reply_to"])
        return send(client, {**body, "in_reply_to": request})
    if kind == "gossip":
        return merge(body)
    if kind == "value":
        for peer in peers if me == "n0" and has("star") else []:
            send(peer, body)
        return values.add(body["value"])

    if kind == "init":
        peers = [node for node in body["node_ids"] if node != me]
        is_silent = any(map(has, ["keeps-to-itself", "through-n0", "sends-once", "sends-twice", "star"]))
        next_gossip = None if is_silent or not peers else now + GOSSIP
    elif kind != "topology":
        requests += 1
        if me != "n0" and is_for_n0(body):
            waiting[requests] = (src, body["msg_id"])
            return send("n0", {**body, "msg_id": requests})
        answer = refusal(kind) or globals()["send_message" if kind == "send" else kind](body)
    number = {"msg_id": requests} if has("numbers-replies") else {}
    send(src, {"type": kind + "_ok", "in_reply_to": body["msg_id"], **number, **(answer or {})})


for line in sys.stdin:
    turn = json.loads(line)
    me, clock = turn["dest"], turn["body"]
    now = clock["now"]
    if next_gossip is not None and next_gossip <= now:
        next_gossip = now + GOSSIP
        registers = [[key, store[key], version] for key, version in versions.items() if key in store]
        for peer in peers:
            send(peer, {"type": "gossip", "values": sorted(values), "sums": sums, "store": registers})
    for _ in range(clock["messages"]):
        message = json.loads(sys.stdin.readline())
        handle(message["src"], message["body"])
    send("clock", {"type": "clock_ok", "in_reply_to": clock["msg_id"], "next": next_gossip})
    sys.stdout.flush()
