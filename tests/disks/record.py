#!/usr/bin/python3 -B
"""Prints what ext4, XFS and btrfs keep of drawn sequences of calls when the power fails.

Run it as root, with mounts of its own: unshare --mount tests/disks/record.py FIRST_SEED COUNT

Each sequence gets a fresh image, because a sync may commit the changes of others. A copy of the mounted image is the
disk at that moment. Nothing else is mounted or written.
"""
import contextlib, json, os, subprocess, sys, tempfile

import calls

MKFS = {"ext4": ["-b", "4096"], "xfs": [], "btrfs": []}


def run(*command):
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


@contextlib.contextmanager
def mounted(image):
    run("mount", "-o", "loop", image, "disk")
    try:
        yield os.path.abspath("disk/folder")
    finally:
        run("umount", "disk")
        os.remove(image)


def cut_power(system, sequence):
    """Returns the folder after a sequence, and what a power loss leaves of it."""
    run("cp", "--sparse=always", system, "live")
    with mounted("live") as folder:
        os.mkdir(folder)
        with contextlib.chdir(folder):
            calls.prepare()
            for call in [["syncfs"]] + sequence:
                calls.perform(*call)
        run("cp", "--sparse=always", "live", "cut")
        live = calls.describe(folder)
    with mounted("cut") as folder:
        return live, calls.describe(folder)


first, count = map(int, sys.argv[1:])
with tempfile.TemporaryDirectory(dir="/dev/shm") as images, contextlib.chdir(images):
    os.mkdir("disk")
    for system, options in MKFS.items():
        # XFS needs 300 MB. Without their zeros, the images are quick to copy.
        run("truncate", "--size", "320M", system)
        run("mkfs." + system, "-q", *options, system)
        run("fallocate", "--dig-holes", system)
    for seed in range(first, first + count):
        sequence = calls.draw(seed)
        record = {"calls": ", ".join(map(" ".join, sequence))}
        for system in MKFS:
            record["live"], record[system] = cut_power(system, sequence)
        print(json.dumps(record, separators=(",", ":")), flush=True)
