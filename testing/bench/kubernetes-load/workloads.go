package main

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	podPrefix   = "/registry/pods/"
	nodePrefix  = "/registry/nodes/"
	podCount    = 10_000
	objectBytes = 4096
	pageSize    = 500
	updateRate  = 500 // background updates per second
	writerCount = 50  // of background updates; divides podCount, so that each pod has one writer
)

const ordinaryRate = 240 // requests per second

var workloads = map[string]func(*run){
	"prepare":         prepare,
	"list":            list,
	"stream":          stream,
	"watch":           watch,
	"consistent-read": consistentRead,
	"update":          update,
	"ordinary":        func(r *run) { ordinary(r, time.Second/ordinaryRate) },
	"ordinary-warmup": func(r *run) { ordinary(r, 0) },

	"victim":        victim,
	"lease-objects": leaseObjects,
	"leases":        holdManyLeases,
	"none":          (*run).begin,
	"small-puts":    floodPuts(floodInFlight, smallBytes),
	"large-puts":    floodPuts(32, 1_000_000),
	"events":        floodEvents,
	"lists":         floodLists,
	"watches":       floodWatches,
	"undo":          floodUndos,
	"connections":   floodConnections,
}

// Values are cut from random bytes, so that a store gains nothing by compressing them.
var randomBytes = make([]byte, 16<<20)

func init() {
	rand.Read(randomBytes)
}

// prepare creates the pods that are missing, and compacts the history as the API server does periodically.
func prepare(r *run) {
	revisions := podRevisions(r)
	r.begin()
	for client := range r.clients {
		r.tasks.Go(func() {
			for pod := client; pod < podCount; pod += len(r.clients) {
				if revisions[podKey(pod)] == 0 {
					_, err := compareAndSwap(r, client, podKey(pod), 0)
					check(err)
				}
			}
		})
	}
	r.tasks.Wait()
	r.compact(r.revision())
}

func (r *run) revision() int64 {
	current, err := r.clients[0].Get(r.ctx, podPrefix)
	check(err)
	return current.Header.Revision
}

// compact returns when the history before the revision has been removed.
func (r *run) compact(revision int64) {
	_, err := r.clients[0].Compact(r.ctx, revision, clientv3.WithCompactPhysical())
	if !errors.Is(err, rpctypes.ErrCompacted) { // nothing was written since the last compaction
		check(err)
	}
}

// list reads all pods in pages, at the revision of the first page. An operation is one page.
func list(r *run) {
	type cursor struct {
		after    string
		revision int64
	}
	cursors := make([]cursor, len(r.clients))
	r.begin()
	r.repeat(func(client int) error {
		at := cursors[client]
		page, err := r.clients[client].Get(r.ctx, cmp.Or(at.after, podPrefix)+"\x00", clientv3.WithLimit(pageSize),
			clientv3.WithRange(clientv3.GetPrefixRangeEnd(podPrefix)), clientv3.WithRev(at.revision))
		if err != nil {
			return err
		}
		cursors[client] = cursor{}
		if page.More {
			cursors[client] = cursor{string(page.Kvs[len(page.Kvs)-1].Key), cmp.Or(at.revision, page.Header.Revision)}
		}
		return expectKeys(len(page.Kvs), pageSize)
	})
}

// stream reads all pods with RangeStream. An operation is the complete list.
func stream(r *run) {
	r.begin()
	r.repeat(func(client int) error {
		chunks, err := r.clients[client].GetStream(r.ctx, podPrefix, clientv3.WithPrefix())
		if err != nil {
			return err
		}
		keys := 0
		for chunk := range chunks {
			if err := chunk.Err(); err != nil {
				return err
			}
			keys += len(chunk.RangeResponse.Kvs)
		}
		return expectKeys(keys, podCount)
	})
}

// watch has each client watch all pods. An operation is one event at one watcher, from the start of its update.
func watch(r *run) {
	watches, pods := openWatches(r, podPrefix), loadPods(r)
	r.begin()
	updates := pods.updateInBackground(updateRate)
	for _, responses := range watches {
		r.tasks.Go(func() {
			for received := 0; received < updates; {
				response, open := <-responses
				if !open || response.Err() != nil {
					r.record(r.start, fmt.Errorf("watch ended after %d of %d events: %v", received, updates, response.Err()))
					return
				}
				for _, event := range response.Events {
					var err error
					if event.PrevKv == nil || len(event.PrevKv.Value) != objectBytes {
						err = errors.New("event without the previous value")
					}
					r.record(writeTime(event), err)
				}
				received += len(response.Events)
			}
		})
	}
}

// consistentRead does what the API server does before it serves a consistent list from its watch cache: it gets the
// current revision, then requests progress notifications until its watch has reached that revision.
func consistentRead(r *run) {
	watches, pods := openWatches(r, nodePrefix), loadPods(r)
	r.begin()
	pods.updateInBackground(updateRate)
	r.repeat(func(client int) error {
		current, err := r.clients[client].Get(r.ctx, nodePrefix)
		for err == nil {
			err = r.clients[client].RequestProgress(clientv3.WithRequireLeader(r.ctx))
			select {
			case progress := <-watches[client]:
				if progress.Header.GetRevision() >= current.Header.Revision {
					return nil
				}
			case <-time.After(100 * time.Millisecond): // the API server's interval
			}
		}
		return err
	})
}

// update replaces random pods. Each client has its own pods, so that every comparison succeeds.
func update(r *run) {
	pods := loadPods(r)
	r.begin()
	r.repeat(func(client int) error { return pods.update(client, len(r.clients)) })
}

// ordinary sends updates and linearizable Gets in turn at a fixed rate, while three clients watch all pods. An operation is timed
// from when it was due, so a stall counts for every request that it delays.
// With an interval of 0, a few clients send as fast as they can. More would form batches, which take other paths in the server.
func ordinary(r *run, interval time.Duration) {
	pods := loadPods(r)
	for _, client := range r.clients[:3] {
		responses := client.Watch(clientv3.WithRequireLeader(r.ctx), podPrefix, clientv3.WithPrefix(), clientv3.WithPrevKV())
		go func() {
			for range responses {
			}
		}()
	}
	r.begin()
	clients, continues := len(r.clients), func(n int) bool { return n < int(r.duration/interval) }
	if interval == 0 {
		clients, continues = min(clients, 5), func(int) bool { return time.Since(r.start) < r.duration }
	}
	for client := range clients {
		r.tasks.Go(func() {
			for n := client; continues(n); n += clients {
				due := r.start.Add(time.Duration(n) * interval)
				time.Sleep(time.Until(due))
				if (client+n/clients)%2 == 0 {
					r.record(due, pods.update(client, clients))
				} else {
					_, err := r.clients[client].Get(r.ctx, podKey(mathrand.IntN(podCount)))
					r.record(due, err)
				}
			}
		})
	}
}

// pods holds the mod revision of each pod, as the API server's cache does.
type pods struct {
	*run
	revisions [podCount]int64
}

func loadPods(r *run) *pods {
	p, revisions := &pods{run: r}, podRevisions(r)
	for pod := range podCount {
		p.revisions[pod] = revisions[podKey(pod)]
	}
	return p
}

// update replaces a random pod among those that belong to this writer.
func (p *pods) update(writer, writers int) (err error) {
	pod := writer + writers*mathrand.IntN(podCount/writers)
	p.revisions[pod], err = compareAndSwap(p.run, writer%len(p.clients), podKey(pod), p.revisions[pod])
	return err
}

// updateInBackground starts updates at a fixed rate, and returns how many there will be. Only their failures count.
func (p *pods) updateInBackground(perSecond int) int {
	interval := time.Second / time.Duration(perSecond)
	updates := int(p.duration / interval)
	for writer := range writerCount {
		p.tasks.Go(func() {
			for n := writer; n < updates; n += writerCount {
				time.Sleep(time.Until(p.start.Add(time.Duration(n) * interval)))
				if err := p.update(writer, writerCount); err != nil {
					p.record(p.start, err)
				}
			}
		})
	}
	return updates
}

// compareAndSwap is the API server's write transaction. It returns the key's mod revision afterwards. The value starts
// with the current time, from which a watcher computes its latency.
func compareAndSwap(r *run, client int, key string, modRevision int64) (int64, error) {
	value := binary.BigEndian.AppendUint64(nil, uint64(time.Now().UnixNano()))
	value = append(value, randomBytes[mathrand.IntN(len(randomBytes)-objectBytes):][:objectBytes-len(value)]...)
	response, err := r.clients[client].Txn(r.ctx).
		If(clientv3.Compare(clientv3.ModRevision(key), "=", modRevision)).
		Then(clientv3.OpPut(key, string(value))).
		Else(clientv3.OpGet(key)).
		Commit()
	if err != nil {
		return modRevision, err
	}
	if !response.Succeeded {
		return response.Responses[0].GetResponseRange().Kvs[0].ModRevision, fmt.Errorf("conflict on %s", key)
	}
	return response.Header.Revision, nil
}

// writeTime returns the time with which the value of an event starts.
func writeTime(event *clientv3.Event) time.Time {
	return time.Unix(0, int64(binary.BigEndian.Uint64(event.Kv.Value)))
}

func podKey(pod int) string {
	return fmt.Sprintf("%sdefault/pod-%05d", podPrefix, pod)
}

func podRevisions(r *run) map[string]int64 {
	response, err := r.clients[0].Get(r.ctx, podPrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	check(err)
	revisions := map[string]int64{}
	for _, kv := range response.Kvs {
		revisions[string(kv.Key)] = kv.ModRevision
	}
	return revisions
}

// openWatches opens one watch for each client, with the options of the watch cache.
func openWatches(r *run, prefix string) (watches []clientv3.WatchChan) {
	for _, client := range r.clients {
		responses := client.Watch(clientv3.WithRequireLeader(r.ctx), prefix, clientv3.WithPrefix(),
			clientv3.WithPrevKV(), clientv3.WithProgressNotify(), clientv3.WithCreatedNotify())
		created := <-responses
		check(created.Err())
		watches = append(watches, responses)
	}
	return watches
}

func expectKeys(actual, expected int) error {
	if actual != expected {
		return fmt.Errorf("got %d keys, expected %d", actual, expected)
	}
	return nil
}
