#!/bin/sh
# etcd's Go client 3.7.1 (go.etcd.io/etcd/client/v3) decides by the text of an UNAVAILABLE status whether it repeats a
# Put. It repeats it after "there is no connection available", even if a server has sent that text. It gives up after
# "etcdserver: no leader", although that Put has had no effect either, and after the first text with a suffix.
# Seen: "calls of one Put: 2 1 1". Exit code 1 if that has changed.
# For servers: to make this client try again, send the exact text, and give the reason in a trailer. Needs Go 1.26.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > main.go <<'GO'
package main

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var calls atomic.Int32

// A server that refuses the first call, with the Put's value as the text.
type store struct{ pb.UnimplementedKVServer }

func (store) Put(_ context.Context, put *pb.PutRequest) (*pb.PutResponse, error) {
	if calls.Add(1) == 1 {
		return nil, status.Error(codes.Unavailable, string(put.Value))
	}
	return &pb.PutResponse{}, nil
}

func main() {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	server := grpc.NewServer()
	pb.RegisterKVServer(server, store{})
	go server.Serve(listener)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{listener.Addr().String()}, Logger: zap.NewNop()})
	check(err)
	const exact = "there is no connection available"
	fmt.Print("calls of one Put:")
	for _, text := range []string{exact, "etcdserver: no leader", exact + ": no leader"} {
		client.Put(context.Background(), "key", text)
		fmt.Print(" ", calls.Swap(0))
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
GO
go mod init x 2>/dev/null
go get go.etcd.io/etcd/client/v3@v3.7.1 2>/dev/null
seen=$(go run .)
echo "$seen"
[ "$seen" = "calls of one Put: 2 1 1" ]
