package main

import (
	"bufio"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A figure is one measured value, under the title of its column in RESULTS.md.
type figure struct {
	title string
	value float64
}

// serveSteps lets StepGenerator.java direct a load. Each line of the standard input is "STEP ARGUMENT...". When the
// step has ended, it is answered by a line "TITLE=VALUE;...", which is empty if the step measures nothing.
func serveSteps(execute func(step string, arguments []string) []figure) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		for _, f := range execute(words[0], words[1:]) {
			fmt.Printf("%s=%f;", f.title, f.value)
		}
		fmt.Println()
	}
}

func parseInt(text string) int {
	number, err := strconv.Atoi(text)
	check(err)
	return number
}

func parseSeconds(text string) time.Duration {
	return time.Duration(parseInt(text)) * time.Second
}

// openLoop starts an operation in each interval, whether or not the earlier ones have completed. It returns when
// continues is false and all operations have completed.
func openLoop(interval time.Duration, continues func(i int) bool, operation func(i int, due time.Time)) {
	var operations sync.WaitGroup
	start := time.Now()
	for i := 0; continues(i); i++ {
		due := start.Add(time.Duration(i) * interval)
		time.Sleep(time.Until(due))
		operations.Go(func() { operation(i, due) })
	}
	operations.Wait()
}

// drain returns the sorted latencies and the failures that were recorded since the last call.
func (r *run) drain() (latencies []time.Duration, failures int) {
	r.mutex.Lock()
	latencies, failures = r.latencies, r.failures
	r.latencies, r.failures = nil, 0
	r.mutex.Unlock()
	slices.Sort(latencies)
	return latencies, failures
}

// quantileMillis returns 0 if there are no latencies.
func quantileMillis(sorted []time.Duration, quantile float64) float64 {
	if len(sorted) == 0 {
		return 0
	}
	return 1000 * sorted[int(quantile*float64(len(sorted)-1))].Seconds()
}
