package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	victimPrefix   = "/victim/"
	victimInterval = 20 * time.Millisecond
	victimLeases   = 200
	victimTTL      = 5 // seconds

	manyLeases    = 100_000
	manyLeasesTTL = 10 // seconds
	maxGrantTime  = 45 * time.Second
)

// victim is a modest application. A missed event and a lost lease count as failures.
func victim(r *run) {
	var group sync.WaitGroup
	var lost atomic.Int64
	for i := range victimLeases {
		group.Go(func() { check(r.holdLease(r.client(i), victimTTL, func() { lost.Add(1) })) })
	}
	group.Wait()
	session, err := concurrency.NewSession(r.client(0))
	check(err)
	var events sync.Map
	event := func(revision int64) chan bool {
		arrived, _ := events.LoadOrStore(revision, make(chan bool))
		return arrived.(chan bool)
	}
	responses := r.client(0).Watch(r.ctx, victimPrefix, clientv3.WithPrefix())
	go func() {
		for response := range responses {
			for _, e := range response.Events {
				close(event(e.Kv.ModRevision))
			}
		}
	}()

	r.begin()
	r.every(victimInterval, func(ctx context.Context, i int) error {
		_, err := r.client(i).Get(ctx, victimPrefix+"key")
		return err
	})
	r.every(victimInterval, func(ctx context.Context, i int) error {
		put, err := r.client(i).Put(ctx, victimPrefix+"key", randomValue(smallBytes))
		if err != nil {
			return err
		}
		select {
		case <-event(put.Header.Revision):
			return nil
		case <-ctx.Done():
			return errors.New("an event is missing")
		}
	})
	r.every(10*victimInterval, func(ctx context.Context, i int) error {
		lock := concurrency.NewMutex(session, fmt.Sprint("/locks/", session.Lease(), "/", i))
		if err := lock.Lock(ctx); err != nil {
			return err
		}
		r.tasks.Go(func() {
			start := time.Now()
			r.record(start, lock.Unlock(r.ctx))
		})
		return nil
	})
	r.tasks.Wait()
	for range lost.Load() {
		r.record(time.Now(), errors.New("a lease was lost"))
	}
}

// leaseObjects writes as Kubernetes' leader election does. Each write has its own key, because they may overlap.
func leaseObjects(r *run) {
	r.begin()
	r.every(victimInterval, func(_ context.Context, i int) error {
		_, err := compareAndSwap(r, 0, fmt.Sprint("/registry/leases/", r.start.UnixNano(), "/", i), 0)
		return err
	})
}

// holdManyLeases grants leases and keeps them alive on one stream. Each one that is left at the end is an operation.
func holdManyLeases(r *run) {
	var tried, granted, lost atomic.Int64
	r.begin()
	for range 256 {
		r.tasks.Go(func() {
			for tried.Add(1) <= manyLeases && time.Since(r.start) < maxGrantTime {
				if r.holdLease(r.client(0), manyLeasesTTL, func() { lost.Add(1) }) == nil {
					granted.Add(1)
				}
			}
		})
	}
	r.tasks.Wait()
	time.Sleep(r.duration)
	r.failures = int(lost.Load())
	r.latencies = make([]time.Duration, int(granted.Load())-r.failures)
}

// holdLease calls onLost if the lease expires, or if the client gives it up after a TTL without a response.
func (r *run) holdLease(client *clientv3.Client, ttl int64, onLost func()) error {
	lease, err := client.Grant(r.ctx, ttl)
	if err != nil {
		return err
	}
	// A context that can end would cost another goroutine for each lease.
	renewals, err := client.KeepAlive(context.Background(), lease.ID)
	if err != nil {
		return err
	}
	go func() {
		for range renewals {
		}
		onLost()
	}()
	return nil
}

// every starts operations at a fixed rate, whether or not the earlier ones have completed.
func (r *run) every(interval time.Duration, operation func(ctx context.Context, i int) error) {
	continues := func(i int) bool { return i < int(r.duration/interval) }
	r.tasks.Go(func() {
		openLoop(interval, continues, func(i int, _ time.Time) {
			ctx, cancel := context.WithTimeout(r.ctx, callTimeout)
			defer cancel()
			start := time.Now()
			r.record(start, operation(ctx, i))
		})
	})
}

func (r *run) client(i int) *clientv3.Client {
	return r.clients[i%len(r.clients)]
}
