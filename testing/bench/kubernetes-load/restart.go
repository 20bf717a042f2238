package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	// Each client writes at most this often, which leaves CPU time for a member to start.
	writeInterval = 50 * time.Millisecond
	// Longer than the servers' own request timeout.
	callTimeout = 10 * time.Second
	// Every so many clients also watch all writes and keep a lease alive.
	watcherSpacing = 10
)

// A write that was acknowledged.
type write struct {
	revision int64
	time     time.Time
}

// observeRestart writes until the standard input is closed, while RestartBenchmark restarts the members. Every client
// knows all endpoints. It prints the number of writes, failures and missed events, and the longest gaps in milliseconds
// between two writes of any clients and of the same client.
func observeRestart(urls []string, clients int) {
	r := &run{}
	running, stop := context.WithCancel(context.Background())
	writes := make([][]write, clients)
	var watchers []*watcher
	start := make(chan struct{})
	for i := range clients {
		client, err := clientv3.New(clientv3.Config{Endpoints: urls, Logger: zap.NewNop()})
		check(err)
		first, err := client.Get(running, "health")
		check(err)
		if i%watcherSpacing == 0 {
			watchers = append(watchers, watchWrites(client, first.Header.Revision+1))
			r.keepLeaseAlive(running, client)
		}
		r.tasks.Go(func() {
			<-start
			time.Sleep(writeInterval * time.Duration(i) / time.Duration(clients))
			writes[i] = r.keepWriting(running, client, fmt.Sprint("/restart/", i))
		})
	}
	close(start)
	// The first second warms up the servers, and is not measured.
	time.Sleep(time.Second)
	r.start = time.Now()
	fmt.Println("ready")
	_, err := io.ReadAll(os.Stdin)
	check(err)
	end := time.Now()
	stop()
	r.tasks.Wait()

	all := slices.Concat(writes...)
	missed := 0
	deadline := time.Now().Add(callTimeout)
	for _, w := range watchers {
		for w.missing(all) > 0 && time.Now().Before(deadline) {
			time.Sleep(writeInterval)
		}
		missed += w.missing(all)
	}
	var clientGap time.Duration
	for _, own := range writes {
		clientGap = max(clientGap, longestGap(own, r.start, end))
	}
	fmt.Println(len(all), r.failures, missed, longestGap(all, r.start, end).Milliseconds(), clientGap.Milliseconds())
}

func (r *run) keepWriting(running context.Context, client *clientv3.Client, key string) (writes []write) {
	for ticks := time.Tick(writeInterval); running.Err() == nil; <-ticks {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		start := time.Now()
		response, err := client.Put(ctx, key, "value")
		cancel()
		r.record(start, err)
		if err == nil {
			writes = append(writes, write{response.Header.Revision, time.Now()})
		}
	}
	return writes
}

// keepLeaseAlive counts the loss of a lease as a failure.
func (r *run) keepLeaseAlive(running context.Context, client *clientv3.Client) {
	lease, err := client.Grant(running, 10)
	check(err)
	renewals, err := client.KeepAlive(running, lease.ID)
	check(err)
	r.tasks.Go(func() {
		for range renewals {
		}
		if running.Err() == nil {
			r.record(time.Now(), fmt.Errorf("lease %x was lost", lease.ID))
		}
	})
}

// A watcher holds the revisions that one watch has received.
type watcher struct {
	seen sync.Map
}

func watchWrites(client *clientv3.Client, from int64) *watcher {
	w := &watcher{}
	responses := client.Watch(context.Background(), "/restart/", clientv3.WithPrefix(), clientv3.WithRev(from))
	go func() {
		for response := range responses {
			if response.Err() != nil {
				log.Print(response.Err())
			}
			for _, event := range response.Events {
				w.seen.Store(event.Kv.ModRevision, true)
			}
		}
	}()
	return w
}

func (w *watcher) missing(writes []write) (count int) {
	for _, write := range writes {
		if _, seen := w.seen.Load(write.revision); !seen {
			count++
		}
	}
	return count
}

// longestGap returns the longest time without a write between start and end.
func longestGap(writes []write, start, end time.Time) (gap time.Duration) {
	times := []time.Time{start, end}
	for _, write := range writes {
		if write.time.After(start) {
			times = append(times, write.time)
		}
	}
	slices.SortFunc(times, time.Time.Compare)
	for i := 1; i < len(times); i++ {
		gap = max(gap, times[i].Sub(times[i-1]))
	}
	return gap
}
