// A node for challenge 3a, in the manner of Maelstrom's Go library: a goroutine for each message.
// Its map lacks a lock, unless the node gets an argument.
package main

import (
	"bufio"
	"encoding/json"
	"os"
	"sync"
)

type message struct {
	Src  string         `json:"src"`
	Dest string         `json:"dest"`
	Body map[string]any `json:"body"`
}

var (
	values     = map[float64]bool{}
	state, out sync.Mutex
	hasLock    = len(os.Args) > 1
)

func send(src, dest string, body map[string]any) {
	line, _ := json.Marshal(message{src, dest, body})
	out.Lock()
	defer out.Unlock()
	os.Stdout.Write(append(line, '\n'))
}

func handle(request message) {
	if hasLock {
		state.Lock()
		defer state.Unlock()
	}
	kind := request.Body["type"].(string)
	reply := map[string]any{"type": kind + "_ok", "in_reply_to": request.Body["msg_id"]}
	switch kind {
	case "broadcast":
		values[request.Body["message"].(float64)] = true
	case "read":
		all := []float64{}
		for value := range values {
			all = append(all, value)
		}
		reply["messages"] = all
	}
	send(request.Dest, request.Src, reply)
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var request message
		json.Unmarshal(lines.Bytes(), &request)
		go handle(request)
	}
}
