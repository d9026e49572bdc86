#!/usr/bin/env bash
# A node for the broadcast challenges. Every 200 ms, it sends each peer its unacknowledged values.
# With `--flood`, the node sends each value once, without retries.
flood=$1
declare -A seen
declare -A unacknowledged # n1: " 3 7 "

send() {
    printf '{"src":"%s","dest":"%s","body":{%s}}\n' "$me" "$1" "$2"
}

gossip() {
    local peer=$1 IFS=,
    shift
    (($# == 0)) || send "$peer" "\"type\":\"gossip\",\"values\":[$*]"
}

gossip_to_all() {
    local peer
    for peer in "${!unacknowledged[@]}"; do
        gossip "$peer" ${unacknowledged[$peer]}
    done
}

learn() {
    local value peer
    for value; do
        [[ -z ${seen[$value]} ]] || continue
        seen[$value]=1
        for peer in "${!unacknowledged[@]}"; do
            unacknowledged[$peer]+="$value "
            [[ -z $flood ]] || gossip "$peer" "$value"
        done
    done
}

# Sets `field` to the value of a field. Bash has no JSON parser, and these messages need no complete one.
field() {
    field=
    [[ $line =~ \"$1\":\ *(\"([^\"]*)\"|\[([^]]*)\]|([0-9]+)) ]] || return
    field=${BASH_REMATCH[2]}${BASH_REMATCH[3]}${BASH_REMATCH[4]}
}

handle() {
    local line=$1 src type values value reply=
    field src; src=$field
    field type; type=$field
    field values; values=$field
    case $type in
    init)
        field node_id; me=$field
        field node_ids
        for value in ${field//[\",]/ }; do
            [[ $value == "$me" ]] || unacknowledged[$value]=" "
        done
        ;;
    broadcast)
        field message; learn "$field"
        ;;
    read)
        local IFS=,
        reply=",\"messages\":[${!seen[*]}]"
        ;;
    gossip)
        learn ${values//,/ }
        send "$src" "\"type\":\"gossip_ok\",\"values\":[$values]"
        return
        ;;
    gossip_ok)
        for value in ${values//,/ }; do
            unacknowledged[$src]=${unacknowledged[$src]/ $value / }
        done
        return
        ;;
    esac
    field msg_id
    send "$src" "\"type\":\"${type}_ok\",\"in_reply_to\":$field$reply"
}

next=$((${EPOCHREALTIME/[.,]/} + 200000))
while true; do
    left=$((next - ${EPOCHREALTIME/[.,]/}))
    if ((left <= 0)); then
        ((next += 200000))
        [[ -n $flood ]] || gossip_to_all
        continue
    fi
    printf -v seconds '0.%06d' "$left"
    # With a timeout, Bash reads slowly. So only the first byte of a line has one.
    if read -r -t "$seconds" -N 1 first; then
        read -r rest
        handle "$first$rest"
    elif (($? <= 128)); then
        exit 0
    fi
done
