// A node for the broadcast challenges that uses only the standard library. A goroutine per peer
// sends the peer its unacknowledged values, and waits for the reply with a timeout.
//
// With --flood, the node sends each value once, without retries.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"os"
	"sync"
	"time"
)

type body struct {
	Type      string   `json:"type"`
	MsgID     int      `json:"msg_id,omitempty"`
	InReplyTo int      `json:"in_reply_to,omitempty"`
	NodeID    string   `json:"node_id,omitempty"`
	NodeIDs   []string `json:"node_ids,omitempty"`
	Message   int      `json:"message,omitempty"`
	Values    []int    `json:"values,omitempty"`
	Messages  *[]int   `json:"messages,omitempty"`
}

type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

type peer struct {
	name         string
	missing      map[int]bool
	acknowledged chan []int
}

type node struct {
	sync.Mutex
	name  string
	flood bool
	seen  map[int]bool
	peers map[string]*peer
}

func (n *node) send(dest string, b body) {
	line, _ := json.Marshal(message{n.name, dest, b})
	os.Stdout.Write(append(line, '\n'))
}

// learn adds new values and marks them as missing at all peers.
func (n *node) learn(values []int) {
	for _, value := range values {
		if n.seen[value] {
			continue
		}
		n.seen[value] = true
		for _, peer := range n.peers {
			peer.missing[value] = true
			if n.flood {
				n.send(peer.name, body{Type: "gossip", Values: []int{value}})
			}
		}
	}
}

func keys(set map[int]bool) []int {
	all := []int{}
	for value := range set {
		all = append(all, value)
	}
	return all
}

// gossip sends a peer its missing values until the peer acknowledges them.
func (n *node) gossip(peer *peer) {
	for range time.Tick(200 * time.Millisecond) {
		n.Lock()
		missing := keys(peer.missing)
		n.Unlock()
		if len(missing) == 0 {
			continue
		}
		n.send(peer.name, body{Type: "gossip", Values: missing})
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		select {
		case values := <-peer.acknowledged:
			n.Lock()
			for _, value := range values {
				delete(peer.missing, value)
			}
			n.Unlock()
		case <-ctx.Done():
		}
		cancel()
	}
}

func (n *node) handle(src string, b body) {
	n.Lock()
	defer n.Unlock()
	reply := body{Type: b.Type + "_ok", InReplyTo: b.MsgID}
	switch b.Type {
	case "init":
		n.name = b.NodeID
		for _, name := range b.NodeIDs {
			if name != n.name {
				n.peers[name] = &peer{name, map[int]bool{}, make(chan []int, 1)}
				if !n.flood {
					go n.gossip(n.peers[name])
				}
			}
		}
	case "broadcast":
		n.learn([]int{b.Message})
	case "read":
		seen := keys(n.seen)
		reply.Messages = &seen
	case "gossip":
		n.learn(b.Values)
		reply.Values = b.Values
	case "gossip_ok":
		select {
		case n.peers[src].acknowledged <- b.Values:
		default:
		}
		return
	}
	n.send(src, reply)
}

func main() {
	flood := len(os.Args) > 1 && os.Args[1] == "--flood"
	n := node{seen: map[int]bool{}, peers: map[string]*peer{}, flood: flood}
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var m message
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			panic(err)
		}
		n.handle(m.Src, m.Body)
	}
}
