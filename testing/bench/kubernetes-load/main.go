// Command kubernetes-load sends the requests of a Kubernetes API server through etcd's Go client. KubernetesBenchmark
// runs it, and measures the server meanwhile. FairnessBenchmark runs it twice at once, as a victim and as an aggressor.
//
// It prints "ready" when its clients are connected, and starts when its standard input is closed. At the end it prints
// a line with the elapsed seconds and the number of failures, then the latency of each operation in microseconds.
// The workloads "commands", "breadth", "churn" and "overload" differ: see serveCommands and serveSteps.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// How long operations in flight may take to complete after the end of a run.
const gracePeriod = 2 * time.Minute

// The deadline of a single call, which is longer than the servers' own request timeout.
const callTimeout = 10 * time.Second

// A run is one execution of a workload.
type run struct {
	ctx      context.Context
	clients  []*clientv3.Client
	duration time.Duration
	start    time.Time
	tasks    sync.WaitGroup

	compactTo  int64 // 0 for no compaction
	compaction sync.WaitGroup

	mutex     sync.Mutex
	latencies []time.Duration
	failures  int
}

func main() {
	endpoints := flag.String("endpoints", "http://127.0.0.1:2379", "client URLs; the clients are spread over them")
	pki := flag.String("pki", "", "directory with ca.crt, client.crt and client.key, for mutual TLS")
	name := flag.String("workload", "prepare", "commands, breadth, churn, overload, or one of those in workloads.go")
	source := flag.String("source", "", "local IP address of the connections")
	clients := flag.Int("clients", 64, "number of clients, each with its own connection")
	seconds := flag.Int("seconds", 3, "for how long new operations are started; for commands, the deadline of each")
	compact := flag.Bool("compact", false, "compact the history of earlier runs during this run")
	flag.Parse()
	urls := strings.Split(*endpoints, ",")
	switch *name {
	case "commands":
		serveCommands(urls, time.Duration(*seconds)*time.Second)
		return
	case "breadth":
		serveBreadth(urls, *pki)
		return
	case "churn":
		serveChurn(urls[0])
		return
	case "overload":
		serveOverload(urls, *clients)
		return
	}
	workload := workloads[*name]
	if workload == nil {
		log.Fatalf("unknown workload %q", *name)
	}

	r := &run{duration: time.Duration(*seconds) * time.Second}
	ctx, cancel := context.WithTimeout(context.Background(), r.duration+gracePeriod)
	defer cancel()
	r.ctx = ctx
	for i := range *clients {
		r.clients = append(r.clients, connect(ctx, urls[i%len(urls)], *pki, *source))
	}
	if *compact {
		r.compactTo = r.revision()
	}
	workload(r)
	r.tasks.Wait()
	elapsed := time.Since(r.start)
	r.compaction.Wait()

	fmt.Println(elapsed.Seconds(), r.failures)
	out := bufio.NewWriter(os.Stdout)
	for _, latency := range r.latencies {
		fmt.Fprintln(out, latency.Microseconds())
	}
	check(out.Flush())
}

// connect returns a client when its member serves linearizable reads.
func connect(ctx context.Context, url, pki, source string) *clientv3.Client {
	config := clientConfig(url, pki)
	if source != "" {
		config.DialOptions = []grpc.DialOption{dialFrom(source)}
	}
	client, err := clientv3.New(config)
	check(err)
	_, err = client.Get(ctx, "health")
	check(err)
	return client
}

// clientConfig returns the settings for one member, with mutual TLS unless pki is empty.
func clientConfig(url, pki string) clientv3.Config {
	config := clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()}
	if pki != "" {
		config.TLS = must(transport.TLSInfo{
			TrustedCAFile: filepath.Join(pki, "ca.crt"),
			CertFile:      filepath.Join(pki, "client.crt"),
			KeyFile:       filepath.Join(pki, "client.key"),
		}.ClientConfig())
	}
	return config
}

// dialFrom gives a connection this local IP address.
func dialFrom(source string) grpc.DialOption {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}}
	dial := func(ctx context.Context, to string) (net.Conn, error) { return dialer.DialContext(ctx, "tcp", to) }
	return grpc.WithContextDialer(dial)
}

// begin ends the setup of a workload, which is not measured.
func (r *run) begin() {
	fmt.Println("ready")
	_, err := io.ReadAll(os.Stdin)
	check(err)
	r.start = time.Now()
	if r.compactTo > 0 {
		r.compaction.Go(func() { r.compact(r.compactTo) })
	}
}

// repeat calls the operation in a closed loop for each client. Operations in flight at the end complete and count, so
// that all CPU time of the server belongs to a counted operation.
func (r *run) repeat(operation func(client int) error) {
	for client := range r.clients {
		r.tasks.Go(func() {
			for time.Since(r.start) < r.duration {
				start := time.Now()
				r.record(start, operation(client))
			}
		})
	}
}

// record counts an operation that ends now.
func (r *run) record(start time.Time, err error) {
	latency := time.Since(start)
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if err == nil {
		r.latencies = append(r.latencies, latency)
	} else if r.failures++; r.failures == 1 {
		log.Print(err)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
