// An echo node whose main loop never blocks.
package main

import (
	"encoding/json"
	"fmt"
	"os"
)

type object = map[string]any

func read(requests chan<- object) {
	input := json.NewDecoder(os.Stdin)
	for {
		var request object
		if input.Decode(&request) != nil {
			os.Exit(0)
		}
		requests <- request
	}
}

func main() {
	requests := make(chan object, 16)
	go read(requests)
	for count := 1; ; {
		select {
		case request := <-requests:
			body := request["body"].(object)
			body["type"], body["in_reply_to"] = fmt.Sprint(body["type"], "_ok"), body["msg_id"]
			json.NewEncoder(os.Stdout).Encode(object{"src": request["dest"], "dest": request["src"], "body": body})
			fmt.Fprintln(os.Stderr, count, "requests")
			count++
		default:
		}
	}
}
