// Package robustness runs the traffic and the validation of etcd's robustness tests against a running, empty cluster.
// It is a test only because their API needs a *testing.T.
//
// RobustnessIT starts the members and this program, and the two take turns:
//
//  1. The program warms the members up, starts the traffic, and prints "waiting for the faults".
//  2. RobustnessIT injects and heals the faults, and writes an empty line.
//  3. The program ends the traffic, and prints "waiting for the log".
//  4. RobustnessIT writes each committed command as a line of Base64, and closes the input.
//  5. The program validates what the clients have seen, and exits with 0 if it is correct.
package robustness

import (
	"bufio"
	"context"
	"encoding/base64"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"
	"google.golang.org/protobuf/proto"
)

const (
	warmUpKey    = "warm-up"
	warmUpRounds = 300

	// The suite requires its minimum rate during this time.
	timeBeforeFaults = 5 * time.Second
	timeAfterFaults  = time.Second

	validationTimeout = 2 * time.Minute
	maxLineBytes      = 4 << 20
)

var (
	endpoints   = flag.String("endpoints", "", "the members, separated by commas")
	trafficName = flag.String("traffic", "etcd", "etcd or kubernetes")
	reportDir   = flag.String("report", "report", "the directory that gets the clients' histories after a failure")

	traffics = map[string]traffic.Traffic{"etcd": traffic.EtcdPutDeleteLease, "kubernetes": traffic.Kubernetes}
	profile  = traffic.Profile{KeyValue: &traffic.KeyValueHigh, Watch: &traffic.WatchDefault, Compaction: &traffic.CompactionDefault}
)

// member stands for a process that the suite has not started. The traffic asks it only for its endpoint.
type member struct {
	e2e.EtcdProcess
	endpoint string
}

func (m member) EndpointsGRPC() []string { return []string{m.endpoint} }

func TestCluster(t *testing.T) {
	require.NotEmpty(t, *endpoints, "run this test with ./check RobustnessIT")
	require.Contains(t, traffics, *trafficName)
	load, log := traffics[*trafficName], zaptest.NewLogger(t)
	input := bufio.NewScanner(os.Stdin)
	input.Buffer(nil, maxLineBytes)

	cluster := &e2e.EtcdProcessCluster{}
	var warming sync.WaitGroup
	for endpoint := range strings.SplitSeq(*endpoints, ",") {
		cluster.Procs = append(cluster.Procs, member{endpoint: endpoint})
		connection, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}})
		require.NoError(t, err)
		warming.Go(func() { warmUp(t.Context(), connection) })
	}
	warming.Wait()

	histories := runTraffic(t, log, cluster, load, input)
	saved, err := report.NewTestReport(log, *reportDir, nil, &report.TrafficDetail{ExpectUniqueRevision: load.ExpectUniqueRevision()})
	require.NoError(t, err)
	saved.SetClientReports(histories)
	defer func() { require.NoError(t, saved.Finalize(t.Failed(), false)) }()

	config := validate.Config{ExpectRevisionUnique: load.ExpectUniqueRevision()}
	result := validate.ValidateAndReturnVisualize(log, config, histories, readLog(t, log, input), validationTimeout)
	require.NoError(t, result.Error())
	// A validation that was skipped has no error either.
	for _, part := range []validate.Result{result.Linearization.Result, result.Watch, result.Serializable} {
		require.Equal(t, validate.Success, part.Status)
	}
}

// warmUp makes a member compile its request path. It creates no revision, because the model begins with an empty store.
// Errors do not matter, because the suite checks the rate afterwards.
func warmUp(ctx context.Context, connection *clientv3.Client) {
	defer connection.Close()
	for range warmUpRounds {
		round, cancel := context.WithTimeout(ctx, time.Second)
		connection.Watch(round, warmUpKey, clientv3.WithRev(1))
		connection.Get(round, warmUpKey, clientv3.WithPrefix())
		connection.Delete(round, warmUpKey)
		cancel()
	}
}

// runTraffic returns the histories of the traffic's clients, and of one watch of all keys at each member.
func runTraffic(t *testing.T, log *zap.Logger, cluster *e2e.EtcdProcessCluster, load traffic.Traffic, input *bufio.Scanner) []report.ClientReport {
	start, ids := time.Now(), identity.NewIDProvider()
	callers, watchers := client.NewSet(ids, start), client.NewSet(ids, start)
	defer callers.Close()
	defer watchers.Close()

	lastRevision, watched := make(chan int64, 1), make(chan error, 1)
	go func() {
		watched <- client.CollectClusterWatchEvents(t.Context(), client.CollectClusterWatchEventsParam{
			Lg: log, Endpoints: cluster.EndpointsGRPC(), MaxRevisionChan: lastRevision, ClientSet: watchers,
		})
	}()
	healed := make(chan report.FailpointInjection, 1)
	time.AfterFunc(timeBeforeFaults, func() {
		faults := report.FailpointInjection{Start: time.Since(start)}
		fmt.Println("waiting for the faults")
		input.Scan()
		faults.End = time.Since(start)
		time.AfterFunc(timeAfterFaults, func() { healed <- faults })
	})

	histories := traffic.SimulateTraffic(t.Context(), t, log, cluster, profile, load, healed, callers)
	lastRevision <- report.OperationsMaxRevision(histories)
	require.NoError(t, <-watched)
	return append(histories, watchers.Reports()...)
}

// readLog returns the committed commands of the traffic. The suite parses them only from a WAL of etcd, so this writes one.
func readLog(t *testing.T, log *zap.Logger, input *bufio.Scanner) []model.EtcdRequest {
	fmt.Println("waiting for the log")
	var entries []*raftpb.Entry
	for input.Scan() {
		data, err := base64.StdEncoding.DecodeString(input.Text())
		require.NoError(t, err)
		var command etcdserverpb.InternalRaftRequest
		require.NoError(t, proto.Unmarshal(data, &command))
		if isTraffic(&command) {
			entries = append(entries, &raftpb.Entry{Index: proto.Uint64(uint64(len(entries) + 1)), Data: data})
		}
	}
	require.NoError(t, input.Err())

	dataDir := t.TempDir()
	file, err := wal.Create(log, datadir.ToWALDir(dataDir), nil)
	require.NoError(t, err)
	require.NoError(t, file.Save(&raftpb.HardState{}, entries))
	require.NoError(t, file.Close())
	requests, err := report.PersistedRequests(log, []string{dataDir})
	require.NoError(t, err)
	return requests
}

// isTraffic excludes the warm-up and the members' own commands, such as lease checkpoints, which the model does not have.
func isTraffic(command *etcdserverpb.InternalRaftRequest) bool {
	if command.DeleteRange != nil {
		return string(command.DeleteRange.Key) != warmUpKey
	}
	return command.Put != nil || command.Txn != nil || command.Compaction != nil || command.LeaseGrant != nil || command.LeaseRevoke != nil
}
