#!/bin/sh
# etcd 3.7.5: AuthStatus, UserList and the list of alarms change nothing, but each call appends an entry to the Raft log.
# One would expect them to be served like a linearizable Get, which appends none. A program that polls them, such as actd's
# standby with AuthStatus, therefore makes an idle cluster write to its disks.
# Seen: "entries for 10 calls: Get 0, AuthStatus 10, UserList 10, AlarmList 10". Exit code 1 if that has changed. Needs Go.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > main.go <<'GO'
package main

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	config := embed.NewConfig()
	config.Dir, config.LogLevel = "data", "fatal"
	config.ListenClientUrls = []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	config.ListenPeerUrls = config.ListenClientUrls
	server := must(embed.StartEtcd(config)).Server
	<-server.ReadyNotify()
	for server.ClusterVersion() == nil { // this is the last entry of a start
		time.Sleep(10 * time.Millisecond)
	}
	client, ctx := v3client.New(server), context.Background()
	entries := func(call func()) uint64 {
		before := server.CommittedIndex()
		for range 10 {
			call()
		}
		return server.CommittedIndex() - before
	}
	fmt.Printf("entries for 10 calls: Get %d, AuthStatus %d, UserList %d, AlarmList %d\n",
		entries(func() { must(client.Get(ctx, "key")) }),
		entries(func() { must(client.AuthStatus(ctx)) }),
		entries(func() { must(client.UserList(ctx)) }),
		entries(func() { must(client.AlarmList(ctx)) }))
}
GO
{ go mod init finding && go get go.etcd.io/etcd/server/v3@v3.7.5 && go mod tidy && go build; } >go.log 2>&1 || { cat go.log; exit 2; }
./finding | tee output
grep -q 'Get 0, AuthStatus 10, UserList 10, AlarmList 10$' output
