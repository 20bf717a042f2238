package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// A row is one kind of call, which each of its callers repeats in a closed loop.
type row struct {
	name    string
	callers int
	call    func(caller int) error
}

// A breadth is the store and the clients that all rows share.
type breadth struct {
	ctx     context.Context
	urls    []string
	configs []clientv3.Config // one for each member
	clients []*clientv3.Client
	scale   float64

	small, large string
	many, some   int
	someRevision int64 // of the first key under /some/
}

// serveBreadth lets BreadthBenchmark.java time many kinds of call. Its steps are:
//
//	setup SCALE DNS   fills the store, and answers with the number of each row. SCALE multiplies the sizes of the
//	                  values and of the sets of keys. DNS is the address of actd's DNS server, or "none" for etcd.
//	run ROW MILLIS    runs a row.
//
// With TLS, the clients also log in, and only the rows of gRPC exist.
func serveBreadth(urls []string, pki string) {
	var rows []row
	serveSteps(func(step string, arguments []string) (figures []figure) {
		if step == "run" {
			return rows[parseInt(arguments[0])].run(time.Duration(parseInt(arguments[1])) * time.Millisecond)
		}
		b := newBreadth(urls, pki, must(strconv.ParseFloat(arguments[0], 64)))
		rows = append(append(b.keyRows(), b.leaseRows()...), b.streamRows()...)
		if pki == "" {
			rows = append(append(rows, b.httpRows()...), b.extensionRows(arguments[1])...)
		}
		for number, r := range rows {
			figures = append(figures, figure{r.name, float64(number)})
		}
		return figures
	})
}

// run stops a caller at its first failure.
func (r row) run(duration time.Duration) []figure {
	var succeeded, failed atomic.Int64
	var callers sync.WaitGroup
	start := time.Now()
	for caller := range r.callers {
		callers.Go(func() {
			for time.Since(start) < duration {
				if err := r.call(caller); err != nil {
					log.Print(r.name, ": ", err)
					failed.Add(1)
					return
				}
				succeeded.Add(1)
			}
		})
	}
	callers.Wait()
	return []figure{
		{"succeeded", float64(succeeded.Load())},
		{"failed", float64(failed.Load())},
		{"seconds", time.Since(start).Seconds()},
	}
}

func newBreadth(urls []string, pki string, scale float64) *breadth {
	b := &breadth{ctx: context.Background(), urls: urls, scale: scale}
	for _, url := range urls {
		b.configs = append(b.configs, clientConfig(url, pki))
	}
	if pki != "" {
		b.enableAuth()
	}
	for n := range 9 {
		b.clients = append(b.clients, must(b.connect(n)))
		must(b.clients[n].Get(b.ctx, "/"))
	}
	b.small, b.large = randomText(b.scaled(256)), randomText(b.scaled(100_000))
	b.many, b.some = b.scaled(100_000), b.scaled(5_000)
	check(b.fill(0, "/many/", b.many))
	b.someRevision = must(b.clients[0].Get(b.ctx, "/")).Header.Revision + 1
	check(b.fill(0, "/some/", b.some))
	must(b.clients[0].Put(b.ctx, "/large", strings.Repeat(b.large, 5)))
	return b
}

// enableAuth makes later clients log in as a user that is not root, so that the server checks each key.
func (b *breadth) enableAuth() {
	const name, password = "bench", "a password for the benchmark"
	c := must(b.connect(0))
	must(c.RoleAdd(b.ctx, name))
	must(c.RoleGrantPermission(b.ctx, name, "/", "0", clientv3.PermissionType(clientv3.PermReadWrite)))
	for _, user := range []string{"root", name} {
		must(c.UserAdd(b.ctx, user, password))
		must(c.UserGrantRole(b.ctx, user, user))
	}
	must(c.AuthEnable(b.ctx))
	check(c.Close())
	for i := range b.configs {
		b.configs[i].Username, b.configs[i].Password = name, password
	}
}

func (b *breadth) connect(caller int) (*clientv3.Client, error) {
	return clientv3.New(b.configs[caller%len(b.configs)])
}

func (b *breadth) client(caller int) *clientv3.Client { return b.clients[caller%len(b.clients)] }
func (b *breadth) scaled(n int) int                   { return max(1, int(float64(n)*b.scale)) }
func (b *breadth) anyKey() string                     { return "/many/" + strconv.Itoa(rand.IntN(b.many)) }

// fill puts small values, in transactions of 100.
func (b *breadth) fill(caller int, prefix string, keys int) (err error) {
	for first := 0; first < keys && err == nil; first += 100 {
		var puts []clientv3.Op
		for key := first; key < min(keys, first+100); key++ {
			puts = append(puts, clientv3.OpPut(prefix+strconv.Itoa(key), b.small))
		}
		_, err = b.client(caller).Txn(b.ctx).Then(puts...).Commit()
	}
	return err
}

func (b *breadth) get(key func() string, options ...clientv3.OpOption) func(int) error {
	return func(n int) error { return errorOf(b.client(n).Get(b.ctx, key(), options...)) }
}

func (b *breadth) keyRows() []row {
	put := func(n int) error { return errorOf(b.client(n).Put(b.ctx, b.anyKey(), b.small)) }
	prefix := clientv3.WithPrefix()
	return []row{
		{"Put, 64 callers", 64, put},
		{"Put, 1 caller", 1, put},
		{"Get, 64 callers", 64, b.get(b.anyKey)},
		{"Get, 1 caller", 1, b.get(b.anyKey)},
		{"Get, serializable", 64, b.get(b.anyKey, clientv3.WithSerializable())},
		{"Put of 100 kB", 8, func(n int) error { return errorOf(b.client(n).Put(b.ctx, "/big/"+strconv.Itoa(n), b.large)) }},
		{"Get of 500 kB", 8, b.get(constant("/large"))},
		{"Txn of 100 Puts", 8, func(n int) error { return b.fill(n, "/txn/", 100) }},
		{"fill and delete 1 000 keys", 1, func(n int) error {
			return cmp.Or(b.fill(n, "/gone/", 1000), errorOf(b.client(n).Delete(b.ctx, "/gone/", prefix)))
		}},
		{"list of 5 000", 4, b.get(constant("/some/"), prefix)},
		{"count of 100 000", 4, b.get(constant("/many/"), prefix, clientv3.WithCountOnly())},
		{"keys of 100 000", 2, b.get(constant("/many/"), prefix, clientv3.WithKeysOnly())},
		{"last changed of 5 000", 4, b.get(constant("/some/"), clientv3.WithLastRev()...)},
		{"new connection and Get", 8, func(n int) error {
			own, err := b.connect(n)
			if err != nil {
				return err
			}
			return cmp.Or(errorOf(own.Get(b.ctx, b.anyKey())), ignoreCanceled(own.Close()))
		}},
		{"member list", 8, func(n int) error { return errorOf(b.client(n).MemberList(b.ctx)) }},
	}
}

func (b *breadth) leaseRows() []row {
	lease := must(b.client(0).Grant(b.ctx, 3600)).ID
	var sessions []*concurrency.Session
	for n := range 8 {
		sessions = append(sessions, must(concurrency.NewSession(b.client(n))))
	}
	lock := func(n int, name string) error {
		mutex := concurrency.NewMutex(sessions[n], name)
		return cmp.Or(mutex.Lock(b.ctx), mutex.Unlock(b.ctx))
	}
	return []row{
		{"lease: grant and revoke", 32, func(n int) error {
			granted, err := b.client(n).Grant(b.ctx, 60)
			if err != nil {
				return err
			}
			return errorOf(b.client(n).Revoke(b.ctx, granted.ID))
		}},
		{"lease: one keep-alive", 32, func(n int) error { return errorOf(b.client(n).KeepAliveOnce(b.ctx, lease)) }},
		{"lease: time to live", 32, func(n int) error { return errorOf(b.client(n).TimeToLive(b.ctx, lease)) }},
		{"lock, free", len(sessions), func(n int) error { return lock(n, "/lock/"+strconv.Itoa(n)) }},
		{"lock, contended", len(sessions), func(n int) error { return lock(n, "/contended") }},
	}
}

func (b *breadth) streamRows() []row {
	const callers, keysPerCaller = 16, 32
	var watched []clientv3.WatchChan
	for n := range callers * keysPerCaller {
		watched = append(watched, b.client(n).Watch(b.ctx, "/watched/"+strconv.Itoa(n)))
	}
	return []row{
		{"watch: new stream", callers, func(n int) error {
			watcher := clientv3.NewWatcher(b.client(n))
			created := <-watcher.Watch(b.ctx, b.anyKey(), clientv3.WithCreatedNotify())
			return cmp.Or(created.Err(), ignoreCanceled(watcher.Close()))
		}},
		{"watch: Put until its event", callers, func(n int) error {
			key := n + callers*rand.IntN(keysPerCaller)
			if _, err := b.client(n).Put(b.ctx, "/watched/"+strconv.Itoa(key), b.small); err != nil {
				return err
			}
			return awaitEvents(watched[key], 1)
		}},
		{"watch: 5 000 past events", 2, func(n int) error {
			ctx, cancel := context.WithCancel(b.ctx)
			defer cancel()
			return awaitEvents(b.client(n).Watch(ctx, "/some/", clientv3.WithPrefix(), clientv3.WithRev(b.someRevision)), b.some)
		}},
	}
}

func awaitEvents(responses clientv3.WatchChan, events int) error {
	for response := range responses {
		if events -= len(response.Events); events <= 0 || response.Err() != nil {
			return response.Err()
		}
	}
	return fmt.Errorf("the watch has ended with %d events missing", events)
}

// ignoreCanceled drops the error with which a client or a watcher reports its own end.
func ignoreCanceled(err error) error {
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

func randomText(length int) string {
	text := make([]byte, length)
	for i := range text {
		text[i] = byte(rand.Uint32())
	}
	return string(text)
}

func constant(text string) func() string  { return func() string { return text } }
func errorOf[T any](_ T, err error) error { return err }

func must[T any](value T, err error) T {
	check(err)
	return value
}
