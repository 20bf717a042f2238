package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

// serveCommands lets GoClient.java use one client. Each line of the standard input is "ID COMMAND ARGUMENT...", and
// is answered by "ID ok VALUE" or "ID failed ERROR". A watch also prints "ID event VALUE", and a watch or a lock
// "ID ended REASON". Commands run concurrently.
func serveCommands(urls []string, timeout time.Duration) {
	client, err := clientv3.New(clientv3.Config{Endpoints: urls, DialTimeout: timeout, Logger: zap.NewNop()})
	check(err)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			defer cancel()
			c := command{client, words[0]}
			if value, err := c.execute(ctx, words[1], words[2:]); err != nil {
				c.print("failed", err)
			} else {
				c.print("ok", value)
			}
		}()
	}
}

type command struct {
	client *clientv3.Client
	id     string
}

func (c command) print(kind string, text any) {
	fmt.Println(c.id, kind, strings.Trim(strconv.Quote(fmt.Sprint(text)), `"`))
}

func (c command) execute(ctx context.Context, name string, arguments []string) (value string, err error) {
	switch name {
	case "put":
		_, err = c.client.Put(ctx, arguments[0], arguments[1])
	case "get":
		var response *clientv3.GetResponse
		if response, err = c.client.Get(ctx, arguments[0]); err == nil && len(response.Kvs) > 0 {
			value = string(response.Kvs[0].Value)
		}
	case "watch":
		c.watch(context.Background(), arguments[0])
	case "watch-with-leader":
		c.watch(clientv3.WithRequireLeader(context.Background()), arguments[0])
	case "lock":
		err = c.lock(ctx, arguments[0], arguments[1])
	case "endpoints":
		c.client.SetEndpoints(arguments...)
	case "reconnect":
		c.client.ActiveConnection().ResetConnectBackoff()
	default:
		err = errors.New("unknown command " + name)
	}
	return value, err
}

func (c command) watch(ctx context.Context, key string) {
	responses := c.client.Watch(ctx, key)
	go func() {
		var reason error
		for response := range responses {
			reason = response.Err()
			for _, event := range response.Events {
				c.print("event", string(event.Kv.Value))
			}
		}
		c.print("ended", reason)
	}()
}

func (c command) lock(ctx context.Context, name, ttlSeconds string) error {
	ttl, err := strconv.Atoi(ttlSeconds)
	check(err)
	session, err := concurrency.NewSession(c.client, concurrency.WithTTL(ttl))
	if err != nil {
		return err
	}
	go func() {
		<-session.Done()
		c.print("ended", "the session has ended")
	}()
	return concurrency.NewMutex(session, name).Lock(ctx)
}
