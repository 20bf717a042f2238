package main

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var web = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 64, DisableCompression: true}}

// fetch returns a call that sends an HTTP/1.1 request and reads its response.
func (b *breadth) fetch(method string, path, body func() string) func(int) error {
	return func(n int) error {
		url := b.urls[n%len(b.urls)] + path()
		response, err := web.Do(must(http.NewRequestWithContext(b.ctx, method, url, strings.NewReader(body()))))
		if err != nil {
			return err
		}
		err = cmp.Or(errorOf(io.Copy(io.Discard, response.Body)), response.Body.Close())
		if response.StatusCode != http.StatusOK {
			return errors.New(response.Status)
		}
		return err
	}
}

func (b *breadth) jsonPut(key func() string, value string) func(int) error {
	encoded := base64Of(value)
	return b.fetch("POST", constant("/v3/kv/put"), func() string {
		return fmt.Sprintf(`{"key":"%s","value":"%s"}`, base64Of(key()), encoded)
	})
}

func (b *breadth) jsonGet(key func() string) func(int) error {
	return b.fetch("POST", constant("/v3/kv/range"), func() string { return fmt.Sprintf(`{"key":"%s"}`, base64Of(key())) })
}

func (b *breadth) httpRows() []row {
	list := fmt.Sprintf(`{"key":"%s","range_end":"%s"}`, base64Of("/some/"), base64Of("/some0"))
	return []row{
		// The client opens a connection for each of these calls.
		{"status", 8, func(n int) error { return errorOf(b.client(n).Status(b.ctx, b.urls[n%len(b.urls)])) }},
		{"JSON Put", 32, b.jsonPut(b.anyKey, b.small)},
		{"JSON Get", 32, b.jsonGet(b.anyKey)},
		{"JSON list of 5 000", 4, b.fetch("POST", constant("/v3/kv/range"), constant(list))},
		{"/health", 4, b.fetch("GET", constant("/health"), constant(""))},
		{"/metrics", 2, b.fetch("GET", constant("/metrics"), constant(""))},
	}
}

// extensionRows returns the rows for interfaces that only actd has. etcd gets the nearest call that it has: JSON for
// the plain HTTP API, and for DNS the read that the etcd plugin of CoreDNS would send.
func (b *breadth) extensionRows(dns string) []row {
	put, get, lookUp := b.jsonPut, b.jsonGet, func(service string) func(int) error {
		return b.get(constant("/services/"+service+"/"), clientv3.WithPrefix())
	}
	if dns != "none" {
		path := func(key func() string) func() string { return func() string { return "/v1/kv/" + key() } }
		put = func(key func() string, value string) func(int) error {
			return b.fetch("PUT", path(key), constant(value))
		}
		get = func(key func() string) func(int) error { return b.fetch("GET", path(key), constant("")) }
		lookUp = func(service string) func(int) error { return b.resolve(dns, service+".actd.internal.") }
	}
	b.register("few", 3)
	b.register("many", 200)
	return []row{
		{"plain HTTP Put", 32, put(b.anyKey, b.small)},
		{"plain HTTP Get", 32, get(b.anyKey)},
		{"plain HTTP Put of 100 kB", 8, put(constant("/big/0"), b.large)},
		{"plain HTTP Get of 500 kB", 8, get(constant("/large"))},
		{"DNS, 3 instances", 8, lookUp("few")},
		{"DNS, 200 instances", 8, lookUp("many")},
	}
}

func (b *breadth) register(service string, instances int) {
	for n := range instances {
		address := fmt.Sprintf("192.0.2.%d:80", n+1)
		must(b.client(0).Put(b.ctx, "/services/"+service+"/"+address, fmt.Sprintf(`{"Addr":"%s"}`, address)))
	}
}

// resolve returns a call that asks one DNS server for the addresses of a name.
func (b *breadth) resolve(server, name string) func(int) error {
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server)
	}
	return func(int) error {
		// Go would merge concurrent lookups of one name on a shared resolver.
		own := net.Resolver{PreferGo: true, Dial: dial}
		return errorOf(own.LookupIP(b.ctx, "ip4", name))
	}
}

func base64Of(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
