"""A node in plain Python. Some requests make it behave incorrectly."""
import json
import os
import sys

me, counter = None, 0


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    message = json.loads(line)
    src, body = message["src"], message["body"]
    kind, reply = body["type"], {"in_reply_to": body.get("msg_id"), "type": body["type"] + "_ok"}
    if kind == "init":
        me = body["node_id"]
    elif kind == "echo":
        reply["echo"] = body["echo"]
        if sys.argv[1:2] in (["stdout"], ["stderr"]):
            print(sys.argv[2], file=getattr(sys, sys.argv[1]), flush=True)
    elif kind == "disk":
        reply["files"] = os.listdir(os.environ["GLOMER_DISK"])
    elif kind == "note":
        with open("notes", "a+") as notes:
            notes.write(me)
            notes.seek(0)
            reply["notes"] = notes.read()
    elif kind == "add":
        # Count here, and in each node that gets the message from this one.
        counter += 1
        for node in body.get("pass_on", []):
            send(node, {"type": "add"})
    elif kind == "read":
        reply["value"] = counter
    elif kind == "pid":
        reply["pid"] = os.getpid()
    elif kind == "die":
        sys.exit(3)
    elif kind == "print":
        print(body["text"], flush=True)
    elif kind == "log":
        print(body["text"], file=sys.stderr, flush=True)
    elif kind == "long":
        reply["text"] = "x" * body["bytes"]
    elif kind == "burst":
        sys.stdout.write((json.dumps({"src": me, "dest": body["dest"], "body": {"type": "add"}}) + "\n") * body["messages"])
    elif kind == "flood":
        print("flooding", file=sys.stderr, flush=True)
        for _ in range(body["messages"]):
            send(body["dest"], {"type": "add", "text": "x" * body["bytes"]})
        print("flooded", file=sys.stderr, flush=True)
    if "msg_id" in body:
        send(src, reply)

print("the input has ended", file=sys.stderr)
