// The Go client that etcd itself, Kubernetes and most Go programs use, with its packages for locks, elections, names and caches.
// needs: go.etcd.io/etcd/client/v3@v3.7.1
package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/leasing"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
	"go.etcd.io/etcd/client/v3/naming/resolver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	config := must(clientv3.NewClientConfig(clusterSpec(), nil))
	urls := config.Endpoints
	client := must(clientv3.New(*config))
	defer client.Close()

	must(client.Put(ctx, "a/1", "one"))
	must(client.Put(ctx, "a/2", "two"))
	list := must(client.Get(ctx, "a/", clientv3.WithPrefix(), clientv3.WithLimit(1), clientv3.WithSort(clientv3.SortByKey, clientv3.SortDescend)))
	check(list.Count == 2 && list.More && string(list.Kvs[0].Value) == "two", list)
	streamed := 0
	for part := range must(client.GetStream(ctx, "a/", clientv3.WithPrefix())) {
		check(part.Err() == nil, part.Err())
		streamed += len(part.Kvs)
	}
	check(streamed == 2, streamed)
	txn := must(client.Txn(ctx).If(clientv3.Compare(clientv3.Value("a/1"), "=", "one"), clientv3.Compare(clientv3.Version("a/3"), "=", 0)).
		Then(clientv3.OpPut("a/3", "three"), clientv3.OpGet("a/3")).Commit())
	check(txn.Succeeded && string(txn.Responses[1].GetResponseRange().Kvs[0].Value) == "three", txn)
	fmt.Println("passed: KV, streamed ranges, transactions")

	watch := client.Watch(clientv3.WithRequireLeader(ctx), "w/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	check((<-watch).Created, "created")
	session := must(concurrency.NewSession(client, concurrency.WithTTL(60)))
	lock := concurrency.NewMutex(session, "lock")
	check(lock.Lock(ctx) == nil, "lock")
	other := must(concurrency.NewSession(client, concurrency.WithTTL(60)))
	check(concurrency.NewMutex(other, "lock").TryLock(ctx) == concurrency.ErrLocked, "a second owner")
	election := concurrency.NewElection(session, "election")
	check(election.Campaign(ctx, "first") == nil, "campaign")
	observed := concurrency.NewElection(other, "election").Observe(ctx)
	check(string((<-observed).Kvs[0].Value) == "first", "observe")
	next := make(chan error, 2)
	go func() { next <- concurrency.NewMutex(other, "lock").Lock(ctx) }()
	cache, closeCache, err := leasing.NewKV(client, "leasing/")
	check(err == nil, err)
	defer closeCache()
	writer, closeWriter, err := leasing.NewKV(client, "leasing/")
	check(err == nil, err)
	defer closeWriter()
	check(string(must(cache.Get(ctx, "a/2")).Kvs[0].Value) == "two", "cached")
	manager := must(endpoints.NewManager(client, "store"))
	check(manager.AddEndpoint(ctx, "store/1", endpoints.Endpoint{Addr: strings.SplitN(urls[0], "//", 2)[1]}, clientv3.WithLease(session.Lease())) == nil, "name")

	fmt.Println("restart")
	fmt.Scanln()

	must(client.Put(ctx, "w/1", "after"))
	events := (<-watch).Events
	check(len(events) == 1 && string(events[0].Kv.Value) == "after", events)
	select {
	case <-session.Done():
		check(false, "the session ended")
	case <-next:
		check(false, "two own the lock")
	default:
	}
	fmt.Println("passed: watch and session outlive the restart")
	check(lock.Unlock(ctx) == nil, "unlock")
	check(<-next == nil, "the next owner")
	check(election.Proclaim(ctx, "second") == nil, "proclaim")
	for answer := range observed {
		if string(answer.Kvs[0].Value) == "second" {
			break
		}
	}
	check(election.Resign(ctx) == nil, "resign")
	must(concurrency.NewSTM(client, func(stm concurrency.STM) error {
		stm.Put("a/1", stm.Get("a/2"))
		return nil
	}))
	fmt.Println("passed: locks, elections, software transactions (concurrency)")
	check(string(must(client.Get(ctx, "a/1")).Kvs[0].Value) == "two", "the transaction")
	must(writer.Put(ctx, "a/2", "new"))
	check(string(must(cache.Get(ctx, "a/2")).Kvs[0].Value) == "new", "a stale cache")
	fmt.Println("passed: caches (leasing)")

	// The name resolves to the member itself: like every gRPC server it serves health checks.
	transport := insecure.NewCredentials()
	if strings.HasPrefix(urls[0], "https:") {
		transport = credentials.NewTLS(&tls.Config{RootCAs: config.TLS.RootCAs, GetClientCertificate: config.TLS.GetClientCertificate, ServerName: "127.0.0.1"})
	}
	connection := must(grpc.NewClient("etcd:///store", grpc.WithResolvers(must(resolver.NewBuilder(client))), grpc.WithTransportCredentials(transport)))
	defer connection.Close()
	health := must(grpc_health_v1.NewHealthClient(connection).Check(ctx, &grpc_health_v1.HealthCheckRequest{}))
	check(health.Status == grpc_health_v1.HealthCheckResponse_SERVING, health)
	check(session.Close() == nil, "close")
	// manager.List is a serializable read, which a member may answer before it has applied the revocation.
	check(must(client.Get(ctx, "store/", clientv3.WithPrefix())).Count == 0, "a name outlives its lease")
	fmt.Println("passed: names for gRPC (naming)")
}
