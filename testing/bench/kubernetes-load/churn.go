package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"log"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	fillWriters    = 32
	fillAttempts   = 10
	namespaceCount = 100
	templateCount  = 500
	fieldNameCount = 120
	fieldsPerID    = 12
)

// churn is the load of a very large Kubernetes cluster, whose objects are large, compress well and change often.
type churn struct {
	client    *clientv3.Client
	objects   int
	templates [][]byte
	revision  atomic.Int64 // of a recent update

	updates, events run
	lastReport      time.Time
}

// serveChurn executes the steps of LargeRun.java, and sends all writes to one member. "watch", "update" and "compact"
// start work that continues until the program ends.
func serveChurn(url string) {
	c := &churn{client: connect(context.Background(), url, "", ""), lastReport: time.Now()}
	serveSteps(func(step string, arguments []string) []figure {
		switch step {
		case "fill": // OBJECTS BYTES OLD-REVISIONS
			c.objects, c.templates = parseInt(arguments[0]), newTemplates(parseInt(arguments[1]))
			c.fill(parseInt(arguments[2]))
		case "watch": // URL
			go c.watch(connect(context.Background(), arguments[0], "", ""))
		case "update": // PER-SECOND
			go c.update(parseInt(arguments[0]))
		case "compact": // SECONDS KEPT-REVISIONS
			go c.compactEvery(parseSeconds(arguments[0]), int64(parseInt(arguments[1])))
		case "report":
			return c.report()
		default:
			log.Fatalf("unknown step %q", step)
		}
		return nil
	})
}

// newTemplates returns texts of recurring field names and some random IDs. zstd shrinks one of 20 kB about four times,
// as it does a real Pod.
func newTemplates(bytes int) [][]byte {
	random := rand.New(rand.NewPCG(1, 2))
	fields := make([]string, fieldNameCount)
	for i := range fields {
		fields[i] = fmt.Sprintf(`"f:%s":{},`, strconv.FormatUint(random.Uint64()>>random.IntN(30), 36))
	}
	templates := make([][]byte, templateCount)
	for i := range templates {
		var text []byte
		for len(text) < bytes {
			text = append(text, fields[random.IntN(len(fields))]...)
			if random.IntN(fieldsPerID) == 0 {
				text = strconv.AppendUint(text, random.Uint64(), 16)
			}
		}
		templates[i] = text[:bytes]
	}
	return templates
}

// fill creates all objects, and then overwrites random ones to create the history. It logs each tenth of its progress.
func (c *churn) fill(oldRevisions int) {
	var started atomic.Int64
	var writers sync.WaitGroup
	puts := c.objects + oldRevisions
	for range fillWriters {
		writers.Go(func() {
			for n := int(started.Add(1)); n <= puts; n = int(started.Add(1)) {
				if n <= c.objects {
					c.putWithRetries(n - 1)
				} else {
					c.putWithRetries(rand.IntN(c.objects))
				}
				if n%(puts/10) == 0 {
					log.Printf("fill: %d of %d revisions", n, puts)
				}
			}
		})
	}
	writers.Wait()
}

func (c *churn) putWithRetries(object int) {
	for attempt := 1; c.put(object, time.Now()) != nil; attempt++ {
		if attempt == fillAttempts {
			log.Fatalf("a Put has failed %d times", attempt)
		}
		time.Sleep(time.Second)
	}
}

func (c *churn) update(perSecond int) {
	forever := func(int) bool { return true }
	openLoop(time.Second/time.Duration(perSecond), forever, func(_ int, due time.Time) {
		c.put(rand.IntN(c.objects), due)
	})
}

// put records its latency from when it was due. The value starts with the current time, as that of compareAndSwap does.
func (c *churn) put(object int, due time.Time) error {
	key := fmt.Sprintf("%steam-%03d/%09d", podPrefix, object%namespaceCount, object)
	value := slices.Clone(c.templates[object%templateCount])
	copy(value, binary.BigEndian.AppendUint64(nil, uint64(time.Now().UnixNano())))
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	response, err := c.client.Put(ctx, key, string(value))
	c.updates.record(due, err)
	if err == nil {
		c.revision.Store(response.Header.Revision)
	}
	return err
}

// watch starts again at the current revision if the member cancels the watch, as it does after a compaction.
func (c *churn) watch(client *clientv3.Client) {
	go func() {
		// Otherwise gRPC's backoff would decide when the events of a returning member resume.
		for range time.Tick(time.Second) {
			client.ActiveConnection().ResetConnectBackoff()
		}
	}()
	for {
		for response := range client.Watch(context.Background(), podPrefix, clientv3.WithPrefix(), clientv3.WithPrevKV()) {
			for _, event := range response.Events {
				c.events.record(writeTime(event), nil)
			}
		}
	}
}

// compactEvery compacts now and after each period. Like the API server, it does not wait until revisions are removed.
func (c *churn) compactEvery(period time.Duration, keptRevisions int64) {
	for ticks := time.Tick(period); ; <-ticks {
		ctx, cancel := context.WithTimeout(context.Background(), period)
		if _, err := c.client.Compact(ctx, max(1, c.revision.Load()-keptRevisions)); err != nil {
			log.Print("compaction: ", err)
		}
		cancel()
	}
}

// report describes the updates and events that have ended since the last report.
func (c *churn) report() []figure {
	seconds := time.Since(c.lastReport).Seconds()
	c.lastReport = time.Now()
	updates, failures := c.updates.drain()
	events, _ := c.events.drain()
	return []figure{
		{"updates/s", float64(len(updates)) / seconds},
		{"failed", float64(failures)},
		{"p50 ms", quantileMillis(updates, 0.5)},
		{"p99 ms", quantileMillis(updates, 0.99)},
		{"events/s", float64(len(events)) / seconds},
		{"event p50 ms", quantileMillis(events, 0.5)},
	}
}
