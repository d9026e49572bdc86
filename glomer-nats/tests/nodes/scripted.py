"""An echo node. Its first argument is Python that runs at `init`, and its second one runs at the third echo."""
import json
import os
import signal
import sys

echoes = 0


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "init":
        me = body["node_id"]
        exec(sys.argv[1])
        send(message["src"], type="init_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "echo":
        echoes += 1
        if echoes == 3:
            exec(sys.argv[2])
        send(message["src"], type="echo_ok", in_reply_to=body["msg_id"], echo=body["echo"])
    else:
        print("received", body["type"], file=sys.stderr)
