// Checks the operations of a file with Porcupine, and prints the verdict and the time.
package main

import (
	"bufio"
	"fmt"
	"os"
	"sort"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

type request struct{ f, key, value string }

// Registers of text. An append changes the value, and a get returns it.
var registers = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		indices := map[string]int{}
		var parts [][]porcupine.Operation
		for _, operation := range history {
			key := operation.Input.(request).key
			index, known := indices[key]
			if !known {
				index = len(parts)
				indices[key] = index
				parts = append(parts, nil)
			}
			parts[index] = append(parts[index], operation)
		}
		return parts
	},
	Init: func() interface{} { return "" },
	Step: func(state, input, output interface{}) (bool, interface{}) {
		switch asked := input.(request); asked.f {
		case "put":
			return true, asked.value
		case "append":
			return true, state.(string) + asked.value
		default:
			return output.(string) == state.(string), state
		}
	},
}

func main() {
	file, err := os.Open(os.Args[1])
	if err != nil {
		panic(err)
	}
	var history []porcupine.Operation
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<24)
	for lines.Scan() {
		// function, key, value, call, return
		fields := strings.Split(lines.Text(), "\t")
		operation := porcupine.Operation{
			Input:  request{fields[0], fields[1], fields[2]},
			Output: fields[2],
		}
		fmt.Sscan(fields[3], &operation.Call)
		fmt.Sscan(fields[4], &operation.Return)
		history = append(history, operation)
	}
	var times []float64
	var result porcupine.CheckResult
	for len(times) < 5 {
		start := time.Now()
		result = porcupine.CheckOperationsTimeout(registers, history, 10*time.Second)
		times = append(times, time.Since(start).Seconds())
		if times[len(times)-1] > 5 {
			break
		}
	}
	sort.Float64s(times)
	fmt.Printf("%s in %.4f s\n", result, times[len(times)/2])
}
