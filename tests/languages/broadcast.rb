#!/usr/bin/env ruby
# A node for the broadcast challenges. A thread sends each peer its unacknowledged values.
# With `--flood`, the node sends each value once, without retries.
require 'json'
require 'set'

$stdout.sync = true
@flood = ARGV.include?('--flood')
@lock = Mutex.new
@seen = Set.new
@unacknowledged = {}

def send_to(dest, body)
  puts JSON.generate({ src: @me, dest: dest, body: body })
end

def learn(values)
  fresh = values.to_set - @seen
  @seen.merge(fresh)
  @unacknowledged.each do |peer, missing|
    missing.merge(fresh)
    send_to(peer, { type: 'gossip', values: fresh.to_a }) if @flood && fresh.any?
  end
end

def gossip
  loop do
    sleep 0.2
    @lock.synchronize do
      @unacknowledged.each do |peer, missing|
        send_to(peer, { type: 'gossip', values: missing.to_a }) if missing.any?
      end
    end
  end
end

# Returns the fields of the reply, or nil if there is none.
def handle(src, body)
  case body['type']
  when 'init'
    @me = body['node_id']
    @unacknowledged = (body['node_ids'] - [@me]).to_h { |node| [node, Set.new] }
    Thread.new { gossip } unless @flood
  when 'broadcast'
    learn([body['message']])
  when 'read'
    return { messages: @seen.to_a }
  when 'gossip'
    learn(body['values'])
    send_to(src, { type: 'gossip_ok', values: body['values'] })
    return
  when 'gossip_ok'
    @unacknowledged[src].subtract(body['values'])
    return
  end
  {}
end

$stdin.each_line do |line|
  src, body = JSON.parse(line).values_at('src', 'body')
  @lock.synchronize do
    reply = handle(src, body)
    send_to(src, { type: "#{body['type']}_ok", in_reply_to: body['msg_id'], **reply }) if reply
  end
end
