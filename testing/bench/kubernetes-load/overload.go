package main

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"runtime/debug"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

const (
	overloadKeys     = 10_000
	overloadDeadline = time.Second
	peakCallers      = 300

	bystanderAddress  = "127.0.0.2"
	bystanderInterval = 100 * time.Millisecond
	shortTTL          = 5 // seconds

	// The longest wait after a flood, for a successful Put and for the expiry of a lease.
	maxRecovery = time.Minute
)

var overloadValue = make([]byte, 1024)

// overload offers more Puts than a cluster can serve. They bypass etcd's client, whose retries would hide errors.
type overload struct {
	members     int
	connections []*grpc.ClientConn // spread over the members in turn
	bystander   *grpc.ClientConn
	observer    *clientv3.Client // has the bystander's address
	peakRate    float64
}

// serveOverload executes the steps of OverloadBenchmark.java.
func serveOverload(urls []string, connections int) {
	debug.SetGCPercent(400) // leaves more of the generator's core for calls
	o := &overload{
		members:   len(urls),
		bystander: dial(urls[0], bystanderAddress),
		observer:  connect(context.Background(), urls[0], "", bystanderAddress),
	}
	for i := range connections {
		o.connections = append(o.connections, dial(urls[i%len(urls)], "127.0.0.1"))
	}
	serveSteps(func(step string, arguments []string) []figure {
		switch step {
		case "peak": // SECONDS
			return o.findPeak(parseSeconds(arguments[0]))
		case "flood": // SECONDS PERCENT-OF-THE-PEAK
			return o.flood(parseSeconds(arguments[0]), o.peakRate*float64(parseInt(arguments[1]))/100)
		}
		log.Fatalf("unknown step %q", step)
		return nil
	})
}

func dial(url, source string) *grpc.ClientConn {
	plaintext := grpc.WithTransportCredentials(insecure.NewCredentials())
	connection, err := grpc.NewClient(url[len("http://"):], plaintext, dialFrom(source))
	check(err)
	return connection
}

// findPeak measures the rate of a fixed number of callers, each of which waits for its response.
func (o *overload) findPeak(duration time.Duration) []figure {
	load := &run{start: time.Now()}
	for range peakCallers {
		load.tasks.Go(func() {
			for time.Since(load.start) < duration {
				o.put(load)
			}
		})
	}
	load.tasks.Wait()
	latencies, failures := load.drain()
	o.peakRate = float64(len(latencies)) / duration.Seconds()
	return []figure{
		{"Puts/s", o.peakRate},
		{"p50 ms", quantileMillis(latencies, 0.5)},
		{"p99 ms", quantileMillis(latencies, 0.99)},
		{"failed", float64(failures)},
	}
}

// flood starts Puts at a fixed rate, as many independent programs do.
func (o *overload) flood(duration time.Duration, perSecond float64) []figure {
	ctx, cancel := context.WithTimeout(context.Background(), duration+2*maxRecovery)
	defer cancel()
	renewed := o.keepLeasesAlive(ctx)
	lateness := o.observeExpiry(ctx)

	var load, bystander run
	var loops sync.WaitGroup
	start := time.Now()
	continues := func(int) bool { return time.Since(start) < duration }
	loops.Go(func() {
		openLoop(bystanderInterval, continues, func(int, time.Time) {
			bystander.put(o.bystander, &pb.PutRequest{Key: []byte("/bystander")})
		})
	})
	openLoop(time.Duration(float64(time.Second)/perSecond), continues, func(int, time.Time) { o.put(&load) })
	loops.Wait()
	recovery := o.awaitRecovery()

	served, failures := load.drain()
	bystanderLatencies, bystanderFailures := bystander.drain()
	callsAtPeak := o.peakRate * duration.Seconds()
	return []figure{
		{"offered / peak", float64(len(served)+failures) / callsAtPeak},
		{"goodput / peak", float64(len(served)) / callsAtPeak},
		{"p99 ms", quantileMillis(served, 0.99)},
		{"serves again after s", recovery.Seconds()},
		{"bystander failed", float64(bystanderFailures)},
		{"bystander p99 ms", quantileMillis(bystanderLatencies, 0.99)},
		{"expiry late by s", (<-lateness).Seconds()},
		{"renewed leases failed", float64(o.countExpired(ctx, renewed))},
	}
}

func (o *overload) awaitRecovery() time.Duration {
	var probes run
	start := time.Now()
	for len(probes.latencies) == 0 && time.Since(start) < maxRecovery {
		o.put(&probes)
	}
	return time.Since(start)
}

func (o *overload) put(r *run) {
	request := &pb.PutRequest{Key: fmt.Appendf(nil, "/load/%05d", rand.IntN(overloadKeys)), Value: overloadValue}
	r.put(o.connections[rand.IntN(len(o.connections))], request)
}

// put records a failure unless the Put succeeds within its deadline.
func (r *run) put(connection *grpc.ClientConn, request *pb.PutRequest) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), overloadDeadline)
	defer cancel()
	_, err := pb.NewKVClient(connection).Put(ctx, request)
	if time.Since(start) > overloadDeadline { // a busy generator can see a response before the expired timer
		err = context.DeadlineExceeded
	}
	r.record(start, err)
}

// grant creates a lease with one key, and returns the key and its revision.
func (o *overload) grant(ctx context.Context) (id clientv3.LeaseID, key string, revision int64) {
	lease, err := o.observer.Grant(ctx, shortTTL)
	check(err)
	key = fmt.Sprint("/leased/", lease.ID)
	put, err := o.observer.Put(ctx, key, "", clientv3.WithLease(lease.ID))
	check(err)
	return lease.ID, key, put.Header.Revision
}

// observeExpiry grants a lease that nobody renews. The channel tells how long after its TTL the watch saw it expire.
func (o *overload) observeExpiry(ctx context.Context) <-chan time.Duration {
	due := time.Now().Add(shortTTL * time.Second)
	_, key, revision := o.grant(ctx)
	lateness := make(chan time.Duration, 1)
	go func() {
		watching, cancel := context.WithDeadline(ctx, due.Add(maxRecovery))
		defer cancel()
		<-o.observer.Watch(watching, key, clientv3.WithRev(revision+1))
		lateness <- time.Since(due)
	}()
	return lateness
}

// keepLeasesAlive lets etcd's client renew one lease on a flooding connection to each member. It returns their keys.
func (o *overload) keepLeasesAlive(ctx context.Context) (keys []string) {
	for _, connection := range o.connections[:o.members] {
		id, key, _ := o.grant(ctx)
		lessor := clientv3.NewLeaseFromLeaseClient(pb.NewLeaseClient(connection), o.observer, shortTTL*time.Second)
		context.AfterFunc(ctx, func() { lessor.Close() })
		_, err := lessor.KeepAlive(ctx, id)
		check(err)
		keys = append(keys, key)
	}
	return keys
}

// countExpired first waits for one TTL, because a lease that the client gave up late in the flood still exists.
func (o *overload) countExpired(ctx context.Context, keys []string) (expired int) {
	time.Sleep(shortTTL * time.Second)
	for _, key := range keys {
		response, err := o.observer.Get(ctx, key)
		check(err)
		expired += 1 - len(response.Kvs)
	}
	return expired
}
