#!/usr/bin/env -S python3 -S -E
import json, sys


def between_turns(stdin):
    for line in stdin:
        turn = json.loads(line)
        if turn["src"] != "clock":
            yield line
            continue
        for _ in range(turn["body"]["messages"]):
            yield stdin.readline()
        done = {"type": "clock_ok", "in_reply_to": turn["body"]["msg_id"], "next": None}
        print(json.dumps({"src": turn["dest"], "dest": "clock", "body": done}), flush=True)


sys.stdin = between_turns(sys.stdin)
