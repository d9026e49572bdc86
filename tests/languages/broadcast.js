#!/usr/bin/env node
// A node for the broadcast challenges. A timer sends each peer its unacknowledged values.
// With `--flood`, the node sends each value once, without retries.
const flood = process.argv.includes('--flood')
const seen = new Set()
const unacknowledged = new Map()
let me

const send = (dest, body) =>
  process.stdout.write(JSON.stringify({ src: me, dest, body }) + '\n')

function learn(values) {
  const fresh = values.filter((value) => !seen.has(value))
  fresh.forEach((value) => seen.add(value))
  for (const [peer, missing] of unacknowledged) {
    fresh.forEach((value) => missing.add(value))
    if (flood && fresh.length > 0) send(peer, { type: 'gossip', values: fresh })
  }
}

function gossip() {
  for (const [peer, missing] of unacknowledged) {
    if (missing.size > 0) send(peer, { type: 'gossip', values: [...missing] })
  }
}

const handlers = {
  init(body) {
    me = body.node_id
    body.node_ids.filter((node) => node !== me).forEach((node) => unacknowledged.set(node, new Set()))
    if (!flood) setInterval(gossip, 200)
    return {}
  },
  topology: () => ({}),
  broadcast(body) {
    learn([body.message])
    return {}
  },
  read: () => ({ messages: [...seen] }),
  gossip(body, src) {
    learn(body.values)
    send(src, { type: 'gossip_ok', values: body.values })
  },
  gossip_ok(body, src) {
    body.values.forEach((value) => unacknowledged.get(src).delete(value))
  },
}

require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = JSON.parse(line)
  const reply = handlers[body.type](body, src)
  if (reply) send(src, { type: body.type + '_ok', in_reply_to: body.msg_id, ...reply })
})
