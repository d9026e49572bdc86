#!/bin/sh
# sled loses flushed keys on a real file system. A copy of a mounted image is the disk after a power loss.
#
#   cargo build --example sled-flush
#   sudo unshare -m sh tests/alone/sled_flush.sh target/debug/examples/sled-flush ext4    # or xfs, btrfs
set -eu
program=$(realpath "$1")
file_system=$2
folder=$(mktemp -d)
trap 'umount -q "$folder/disk" || true; rm -r "$folder"' EXIT
cd "$folder"
mkdir disk

# Runs its arguments between the last flush and the power loss, and counts the surviving keys.
lose_power_after() {
    truncate -s 512M live.img
    "mkfs.$file_system" -q live.img >/dev/null
    mount -o loop live.img disk
    "$program" disk/sled >/dev/null
    "$@"
    cp --sparse=always live.img crashed.img
    umount disk

    mount -o loop crashed.img disk
    keys=$("$program" disk/sled)
    umount disk
    rm live.img crashed.img
}

lose_power_after true
echo "flush: $keys of 20 keys"
test "$keys" -lt 20

lose_power_after sync disk/sled/db
echo "flush and fsync: $keys of 20 keys"
test "$keys" -eq 20
