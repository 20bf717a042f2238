// Helpers that are compiled into each Go program.
package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// clusterSpec reads the endpoints and the credentials from etcdctl's environment variables.
func clusterSpec() *clientv3.ConfigSpec {
	urls := strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ",")
	secure := clientv3.SecureConfig{Cert: os.Getenv("ETCDCTL_CERT"), Key: os.Getenv("ETCDCTL_KEY"), Cacert: os.Getenv("ETCDCTL_CACERT")}
	// A session without a keep-alive yet expires a second after DialTimeout, whatever its TTL. A restart may take longer than the default.
	spec := &clientv3.ConfigSpec{Endpoints: urls, DialTimeout: time.Minute, Secure: &secure}
	if user := os.Getenv("ETCDCTL_USER"); user != "" {
		spec.Auth = &clientv3.AuthConfig{Username: user, Password: os.Getenv("ETCDCTL_PASSWORD")}
	}
	return spec
}

func must[T any](value T, err error) T {
	check(err == nil, err)
	return value
}

func check(holds bool, what any) {
	if !holds {
		panic(fmt.Sprint(what))
	}
}
