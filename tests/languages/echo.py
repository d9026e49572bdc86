#!/usr/bin/env python3
import json
import sys


def reply(request, body):
    body["in_reply_to"] = request["body"]["msg_id"]
    message = {"src": request["dest"], "dest": request["src"], "body": body}
    print(json.dumps(message), flush=True)


for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    if body["type"] == "init":
        reply(request, {"type": "init_ok"})
    elif body["type"] == "echo":
        reply(request, {"type": "echo_ok", "echo": body["echo"]})
