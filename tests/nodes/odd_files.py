#!/usr/bin/python3 -S
"""A g-set on one node, with a byte for each element. Its first argument names an unusual use of files."""
import ctypes, errno, json, mmap, os, sys, time

HOW = sys.argv[1]
LIBC = ctypes.CDLL(None, use_errno=True)
NOBODY = 65534
MS_ASYNC, MS_SYNC = 1, 4

# The tracer resolves this link to its own current folder, and so misses each call whose path begins with it.
HIDDEN = os.path.abspath("hidden")
if not os.path.islink(HIDDEN):
    os.symlink("/proc/self/cwd", HIDDEN)
os.chdir(os.environ["GLOMER_DISK"])

if not os.path.exists("data"):
    os.mkdir("data")
    open("data/settings", "w").write("inside")
    open("set", "w").truncate(1 << 30 if HOW == "sparse" else 1 << 20)
    open("diary", "w").close()
    if HOW == "owners":
        os.symlink("settings", "data/link")
        for path in ["data", "data/settings", "data/link"]:
            os.lchown(path, NOBODY, NOBODY)
    if HOW == "read-only":
        os.chmod("data", 0o555)
        os.chmod(".", 0o555)
    if HOW == "unreadable":
        os.chmod("data/settings", 0)
    os.sync()
if HOW == "owners":
    assert all(os.lstat(path)[4:6] == (NOBODY, NOBODY) for path in ["data", "data/settings", "data/link"])
if HOW == "read-only":
    assert all(os.stat(path).st_mode & 0o777 == 0o555 for path in [".", "data"])
file = os.open("set", os.O_RDWR)
os.fsync(file)
elements = [element for element, byte in enumerate(os.pread(file, 4096, 0)) if byte]


def write(element: int) -> None:
    if HOW == "splice":
        source, sink = os.pipe()
        if os.fork() == 0:
            time.sleep(0.01)
            os.write(sink, b"1")
            os._exit(0)
        os.splice(source, file, 1, offset_dst=element)
        os.wait()
    elif HOW == "other-name":
        if os.fstat(file).st_nlink == 1:
            os.link("set", f"../set-{element}")
        os.pwrite(os.open(f"../set-{element}", os.O_WRONLY), b"1", element)
    elif HOW != "sparse":
        os.pwrite(file, b"1", element)


def sync_in_vain() -> None:
    def msync(flags: int, offset: int, length: int, how: int) -> int:
        memory = mmap.mmap(file, 4096, flags)
        start = ctypes.addressof(ctypes.c_char.from_buffer(memory)) + offset
        return LIBC.msync(ctypes.c_void_p(start), ctypes.c_size_t(length), how) and ctypes.get_errno()

    path_only = os.open("set", os.O_PATH)
    for call in [LIBC.fsync, LIBC.fdatasync, LIBC.syncfs]:
        assert call(path_only) == -1 and ctypes.get_errno() == errno.EBADF
    assert LIBC.syncfs(-1) == -1
    assert msync(mmap.MAP_SHARED, 1, 1, MS_SYNC) == errno.EINVAL
    assert msync(mmap.MAP_SHARED, 0, 1, MS_SYNC | MS_ASYNC) == errno.EINVAL
    assert msync(mmap.MAP_SHARED, 0, 0, MS_SYNC) == 0
    assert msync(mmap.MAP_PRIVATE, 0, 1, MS_SYNC) == 0
    assert LIBC.sync_file_range(file, ctypes.c_long(0), ctypes.c_long(0), 7) == 0


def replace_settings() -> None:
    os.remove("data/settings")
    if HOW == "replaces-by-pipe":
        os.mkfifo("data/settings")
    elif HOW == "replaces-folder":
        os.rmdir("data")
        os.symlink(sys.argv[2], HIDDEN + "/data")
    else:
        folder = HIDDEN if HOW == "replaces-file" else f"/dev/fd/{os.open('.', os.O_RDONLY)}"
        os.symlink(sys.argv[2] + "/settings", folder + "/data/settings")


for request in map(json.loads, sys.stdin):
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "add":
        elements.append(body["element"])
        write(body["element"])
        sync_in_vain() if HOW == "syncs-in-vain" else os.fsync(file)
        if HOW.startswith("replaces"):
            replace_settings()
        # A power loss rebuilds the folder only if it has something to drop.
        open("diary", "a").write("stored")
    elif body["type"] == "read":
        reply["value"] = elements
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
