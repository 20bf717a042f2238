package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

const (
	smallBytes    = 256
	floodInFlight = 2000
	listedKeys    = 10_000
	undoneKeys    = 1000
	keysPerTxn    = 100
	watchCount    = 10_000
	missedEvents  = 100
)

// floodPuts returns a workload with this many Puts in flight over all connections.
func floodPuts(inFlight, valueBytes int) func(*run) {
	return func(r *run) {
		r.begin()
		for range inFlight / len(r.clients) {
			r.repeat(func(client int) error {
				_, err := r.clients[client].Put(r.ctx, fmt.Sprint("/flood/", rand.IntN(inFlight)), randomValue(valueBytes))
				return err
			})
		}
	}
}

// floodEvents creates Kubernetes events.
func floodEvents(r *run) {
	r.begin()
	for range floodInFlight / len(r.clients) {
		r.repeat(func(client int) error {
			_, err := compareAndSwap(r, client, fmt.Sprint("/registry/events/", rand.Uint64()), 0)
			return err
		})
	}
}

// floodLists reads 10 MB in one response.
func floodLists(r *run) {
	r.fill("/listed/", listedKeys, 1000)
	r.begin()
	r.repeat(func(client int) error {
		all, err := r.clients[client].Get(r.ctx, "/listed/", clientv3.WithPrefix())
		if err != nil {
			return err
		}
		return expectKeys(len(all.Kvs), listedKeys)
	})
}

// floodWatches starts watches at a past revision, again and again. An operation is one watch that has caught up.
func floodWatches(r *run) {
	create := &pb.WatchCreateRequest{Key: []byte(fmt.Sprint("/watched/", rand.Uint64()))}
	var last int64
	for i := range missedEvents {
		put, err := r.client(0).Put(r.ctx, string(create.Key), randomValue(smallBytes))
		check(err)
		if last = put.Header.Revision; i == 0 {
			create.StartRevision = last
		}
	}
	r.begin()
	for _, client := range r.clients {
		r.tasks.Go(func() {
			for time.Since(r.start) < r.duration {
				if err := r.catchUp(client, create, last); err != nil {
					r.record(time.Now(), err)
				}
			}
		})
	}
}

// catchUp uses gRPC directly, because etcd's client creates one watch at a time. It is cut off at the end of the run.
func (r *run) catchUp(client *clientv3.Client, create *pb.WatchCreateRequest, last int64) error {
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	start := time.Now()
	stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(ctx)
	if err != nil {
		return err
	}
	count := watchCount / len(r.clients)
	go func() {
		request := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
		for i := 0; i < count && stream.Send(request) == nil; i++ {
		}
	}()
	for synced := 0; synced < count && time.Since(r.start) < r.duration; {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if response.Canceled {
			return errors.New("a watch was canceled: " + response.CancelReason)
		}
		if n := len(response.Events); n > 0 && response.Events[n-1].Kv.ModRevision == last {
			synced++
			r.record(start, nil)
		}
	}
	return nil
}

// floodUndos lets each client undo the last change of its prefix, which is its previous undo. Only actd serves this.
func floodUndos(r *run) {
	prefix := func(client int) string { return fmt.Sprint("/undone/", client, "/") }
	before, current := make([]int64, len(r.clients)), make([]int64, len(r.clients))
	for client := range r.clients {
		before[client] = r.fill(prefix(client), undoneKeys, smallBytes)
		current[client] = r.fill(prefix(client), undoneKeys, smallBytes)
	}
	r.begin()
	r.repeat(func(client int) error {
		var response pb.CompactionResponse // has only the header
		request := undoRequest(prefix(client), before[client], current[client])
		err := r.clients[client].ActiveConnection().Invoke(r.ctx, "/actdpb.Extension/Undo", request, &response)
		if err == nil {
			before[client], current[client] = current[client], response.Header.Revision
		}
		return err
	})
}

// undoRequest encodes the UndoRequest of extension.proto, for which there is no generated Go code.
func undoRequest(prefix string, toRevision, unchangedSince int64) *emptypb.Empty {
	fields := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), prefix)
	fields = protowire.AppendString(protowire.AppendTag(fields, 2, protowire.BytesType), clientv3.GetPrefixRangeEnd(prefix))
	fields = protowire.AppendVarint(protowire.AppendTag(fields, 3, protowire.VarintType), uint64(toRevision))
	fields = protowire.AppendVarint(protowire.AppendTag(fields, 5, protowire.VarintType), uint64(unchangedSince))
	request := &emptypb.Empty{}
	request.ProtoReflect().SetUnknown(fields)
	return request
}

// floodConnections opens a connection for each Get.
func floodConnections(r *run) {
	r.begin()
	r.repeat(func(i int) error {
		client, err := clientv3.New(clientv3.Config{Endpoints: r.clients[i].Endpoints(), Logger: zap.NewNop()})
		if err != nil {
			return err
		}
		defer client.Close()
		_, err = client.Get(r.ctx, "health")
		return err
	})
}

// fill puts keys under a prefix, and returns the last revision.
func (r *run) fill(prefix string, keys, valueBytes int) (revision int64) {
	for first := 0; first < keys; first += keysPerTxn {
		var puts []clientv3.Op
		for i := range keysPerTxn {
			puts = append(puts, clientv3.OpPut(fmt.Sprint(prefix, first+i), randomValue(valueBytes)))
		}
		response, err := r.client(0).Txn(r.ctx).Then(puts...).Commit()
		check(err)
		revision = response.Header.Revision
	}
	return revision
}

func randomValue(bytes int) string {
	return string(randomBytes[rand.IntN(len(randomBytes)-bytes):][:bytes])
}
