// Package testserver gives the tests of Kubernetes' storage layer the running cluster, emptied, instead of an embedded etcd.
package testserver

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
	storagetesting "k8s.io/apiserver/pkg/storage/testing"
)

const restartBefore = 50

var served int

// NewTestConfig returns a configuration that tests may change. The cluster ignores it; it already has the settings they need.
func NewTestConfig(testing.TB) *embed.Config { return embed.NewConfig() }

// RunEtcd empties the cluster and returns a client for it. It has the members restarted once, and replaced by new ones for tests
// that need a new store because they watch from revision 1 or expect the store to be at revision 1.
func RunEtcd(t testing.TB, _ *embed.Config) *kubernetes.Client {
	t.Helper()
	watches, unwritten := strings.Contains(t.Name(), "/WatchSemantics"), strings.HasPrefix(t.Name(), "TestTooLarge")
	if served++; served == restartBefore {
		order("restart")
	} else if watches || unwritten {
		order("reset")
	}
	spec := &clientv3.ConfigSpec{
		Endpoints:   strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ","),
		DialTimeout: 10 * time.Second,
		Secure: &clientv3.SecureConfig{
			Cert: os.Getenv("ETCDCTL_CERT"), Key: os.Getenv("ETCDCTL_KEY"), Cacert: os.Getenv("ETCDCTL_CACERT"),
		},
	}
	if user := os.Getenv("ETCDCTL_USER"); user != "" {
		spec.Auth = &clientv3.AuthConfig{Username: user, Password: os.Getenv("ETCDCTL_PASSWORD")}
	}
	config, err := clientv3.NewClientConfig(spec, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	client, err := kubernetes.New(*config)
	if err != nil {
		t.Fatal(err)
	}
	if !unwritten && (watches || served == 1 || served == restartBefore) {
		warmUp(t, client.Client)
	}
	if _, err := client.Delete(context.Background(), "\x00", clientv3.WithFromKey()); err != nil {
		t.Fatal(err)
	}
	// Some tests ask these two recorders for the number of requests.
	lists := storagetesting.NewKubernetesRecorder(client.Kubernetes)
	client.KV, client.Kubernetes = storagetesting.NewKVRecorder(client.KV, lists), lists
	return client
}

// warmUp reads and watches for a while: the tests wait only 100 ms for events, and a JVM that has just started takes longer.
func warmUp(t testing.TB, client *clientv3.Client) {
	put, err := client.Put(context.Background(), "warm-up", "")
	for i := 0; i < 300 && err == nil; i++ {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		<-client.Watch(ctx, "warm-up", clientv3.WithRev(put.Header.Revision), clientv3.WithPrevKV())
		var parts clientv3.GetStreamChan
		if parts, err = client.GetStream(ctx, "warm", clientv3.WithPrefix()); err == nil {
			for range parts {
			}
			_, err = client.Get(ctx, "warm", clientv3.WithPrefix())
		}
		cancel()
	}
	if err != nil {
		t.Fatal(err)
	}
}

// order tells testing/works-with to restart or replace the members, and waits until it has.
func order(what string) {
	fmt.Println(what)
	fmt.Scanln()
}
