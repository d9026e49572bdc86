#!/usr/bin/env -S python3 -u
"""A correct echo node, apart from the output that its first argument names.

With the further argument `clock`, it speaks the clock protocol."""
import json, os, sys, threading

way, me, requests, turn = sys.argv[1], None, 0, None
MB = "x" * 1_000_000


def send(dest, body):
    print('{"src":"%s","dest":"%s","body":%s}' % (me, dest, body))


def chunk(dest, data=MB):
    send(dest, '{"type":"chunk","data":"%s"}' % data)


def for_ever(file, text):
    data = text.encode()
    while True:
        os.write(file, data)


def on_request(reply):
    is_first = requests == 1
    if way == "long-log":
        half = ("x" * 999 + "\n") * 10_000
        sys.stderr.write(f"begin {requests}\n{half}glomer error: in the middle\n{half}end\n")
        sys.stderr.write('{"state": %d}\n' % requests)
    elif way == "endless-log":
        for_ever(2, ("x" * 99 + "\n") * 10_000)
    elif way == "log-thread" and is_first:
        threading.Thread(target=for_ever, args=(2, ("x" * 99 + "\n") * 10_000), daemon=True).start()
    elif way.startswith("burst-") and is_first:
        log, size = "".join(f"{MB[20:]}\nglomer error: {number}\n" for number in range(200)).encode(), int(way[6:])
        for start in range(0, len(log), size):
            os.write(2, log[start : start + size])
    elif way == "long-burst" and is_first:
        # It outlasts the wait for writes in progress, and its writes are too small to stop a traced node.
        line = b"x" * 3999 + b"\n"
        for number in range(20_000):
            for _ in range(10):
                os.write(2, line)
            os.write(2, f"glomer error: {number}\n".encode())
    elif way == "parallel-bursts" and is_first:
        log = "".join(f"{MB[20:]}\nglomer error: {number}\n" for number in range(175, 200)).encode()
        threads = [threading.Thread(target=os.write, args=(2, log)) for _ in range(8)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
    elif way == "last-words":
        sys.stderr.write("".join(f"{number:0100}\n" for number in range(50_000)) + "unfinished")
        sys.exit(1)
    elif way == "empty-lines" and is_first:
        sys.stderr.write("\n" * 30_000_000)
    elif way.startswith("turn-") and is_first and me == "n1":
        for _ in range(int(way[5:])):
            chunk(peer)
    elif way == "endless-turn":
        for_ever(1, '{"src":"%s","dest":"%s","body":{"type":"chunk"}}\n' % (me, peer) * 50)
    elif way == "unfinished":
        sys.stdout.write(MB * 60)
        return False
    elif way in ("storm", "circle") and is_first:
        chunk(peer)
    elif way == "chatter":
        for _ in range(1_000):
            chunk(peer, os.urandom(200).hex())
    elif way == "deaf" and me == "n1":
        threading.Event().wait()
    elif way == "deaf":
        for _ in range(10):
            chunk("n1")
    elif way == "large-replies":
        reply["echo"] = [0] * 200_000
    elif way == "dense" and is_first and me == "n1":
        for length in [2_000_000] + [20_000] * 200:
            send(peer, '{"type":"chunk","data":[%s0]}' % ("[0]," * length))
        reply["echo"] = "wrong"
    elif way.endswith("-kv"):
        for key in range(10):
            send(way, '{"type":"write","key":"%s %d %d","value":"%s"}' % (me, requests, key, MB))
    elif way == "states" and requests <= 2:
        turn["state"] = str(requests) * 50_000_000
    elif way == "escaped-states" and requests <= 8:
        turn["state"] = chr(requests % 2 + 1) * 4_000_000
    elif way.startswith("changes-"):
        turn["state"] = json.dumps({"left": {str(key): requests % 10 for key in range(int(way[8:]))}})
        reply["echo"] = "wrong" if requests % 200 == 0 else reply["echo"]
    elif way == "cases":
        turn["sometimes"] = {f"{me} {requests} {MB}": True}
    elif way == "options":
        turn["chosen"] = {f"{me} {requests}": {"value": MB, "is_first": True}}
    elif way == "timers":
        turn["timers"] = ["t"] * 1_000_000
    elif way == "reads":
        send("lin-kv", '{"type":"write","key":0,"value":"%s"}' % MB)
        for _ in range(2_000):
            send("lin-kv", '{"type":"read","key":0}')
    return True


for line in sys.stdin:
    if '"chunk"' in line[:200]:
        for _ in range({"storm": 2, "circle": 1}.get(way, 0)):
            chunk(peer)
    else:
        message = json.loads(line)
        me, body = message["dest"], message["body"]
        reply = {"type": body["type"] + "_ok", "in_reply_to": body.get("msg_id")}
        if body["type"] == "clock":
            if "clock" not in sys.argv:
                sys.exit("unknown message")
            turn, left = {**reply, "next": None}, body["messages"] + 1
        elif body["type"] == "init":
            peer = body["node_ids"][body["node_ids"].index(me) - 1]
            send(message["src"], json.dumps(reply))
        elif body["type"] == "echo":
            requests += 1
            reply["echo"] = body["echo"]
            if on_request(reply):
                send(message["src"], json.dumps(reply))
    if turn:
        left -= 1
        if left == 0:
            send("clock", json.dumps(turn))
