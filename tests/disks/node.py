#!/usr/bin/python3 -BS
"""Performs each recorded sequence in a folder of its own. Each start logs what these folders hold."""
import json, os, sys, time

import calls

sequences = [calls.parse(json.loads(line)["calls"]) for line in open(sys.argv[1])]
folders = [os.path.join(os.environ["GLOMER_DISK"], str(index)) for index in range(len(sequences))]


def each_folder():
    """Yields the folders with their sequences. A turn has a limit in real time, so each gets a turn of its own."""
    for pair in zip(folders, sequences):
        time.sleep(0.001)
        yield pair


if not os.path.exists(folders[0]):
    # `syncfs` would make the other sequences durable, too. So all calls before one come first.
    for folder, sequence in each_folder():
        os.mkdir(folder)
        os.chdir(folder)
        calls.prepare()
        while ["syncfs"] in sequence:
            call = sequence.pop(0)
            if call != ["syncfs"]:
                calls.perform(*call)
    calls.perform("syncfs")
    for folder, sequence in each_folder():
        os.chdir(folder)
        for call in sequence:
            calls.perform(*call)
print(json.dumps([calls.describe(folder) for folder, _ in each_folder()]), file=sys.stderr)

for request in map(json.loads, sys.stdin):
    body = {**request["body"], "type": request["body"]["type"] + "_ok", "in_reply_to": request["body"]["msg_id"]}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)
