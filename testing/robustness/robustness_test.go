// Package robustness runs the traffic and the validation of etcd's robustness tests against a running, empty cluster.
// It is a test only because their API needs a *testing.T.
//
// RobustnessIT starts the members and this program, and the two take turns:
//
//  1. The program starts the traffic, and prints "waiting for the faults".
//  2. RobustnessIT injects and heals the faults, and writes an empty line.
//  3. The program ends the traffic, and prints "waiting for the log".
//  4. RobustnessIT writes each committed command as a line of Base64, and closes the input.
//  5. The program validates what the clients have seen, and exits with 0 if it is correct.
package robustness

import (
	"bufio"
	"encoding/base64"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"
)

const (
	// The suite's own 200 ms would leave the outcome of most calls unknown on a slow machine, and each such write can
	// double the work of the validation.
	requestTimeout = 30 * time.Second

	// The validation takes seconds, so this only ends one that hangs.
	validationTimeout = 10 * time.Minute

	// This is the value of the suite's medium profile.
	keyCount = 10

	maxLineBytes = 4 << 20
)

var (
	endpoints   = flag.String("endpoints", "", "the members, separated by commas")
	trafficName = flag.String("traffic", "etcd", "etcd or kubernetes")
	callRate    = flag.Int("rate", 200, "the most calls that the clients make in a second")
	reportDir   = flag.String("report", "report", "the directory that gets the clients' histories after a failure")

	traffics = map[string]traffic.Traffic{"etcd": traffic.EtcdPutDeleteLease, "kubernetes": traffic.Kubernetes}
)

func TestCluster(t *testing.T) {
	require.NotEmpty(t, *endpoints, "run this test with ./check RobustnessIT")
	require.Contains(t, traffics, *trafficName)
	load, log := traffics[*trafficName], zaptest.NewLogger(t)
	input := bufio.NewScanner(os.Stdin)
	input.Buffer(nil, maxLineBytes)

	traffic.RequestTimeout = requestTimeout
	histories := runTraffic(t, log, strings.Split(*endpoints, ","), load, input)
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

// runTraffic returns the histories of the traffic's clients, and of one watch of all keys at each member.
func runTraffic(t *testing.T, log *zap.Logger, members []string, load traffic.Traffic, input *bufio.Scanner) []report.ClientReport {
	start, ids := time.Now(), identity.NewIDProvider()
	callers, watchers := client.NewSet(ids, start), client.NewSet(ids, start)
	defer callers.Close()
	defer watchers.Close()

	lastRevision, watched := make(chan int64, 1), make(chan error, 1)
	go func() {
		watched <- client.CollectClusterWatchEvents(t.Context(), client.CollectClusterWatchEventsParam{
			Lg: log, Endpoints: members, MaxRevisionChan: lastRevision, ClientSet: watchers,
		})
	}()
	require.NoError(t, traffic.CheckEmptyDatabaseAtStart(t.Context(), log, members, callers))
	stop := startClients(t, log, members, load, callers)
	fmt.Println("waiting for the faults")
	input.Scan()
	stop()
	putLast(t, members, callers)

	histories := callers.Reports()
	calls := traffic.CalculateStats(histories, 0, time.Since(start))
	log.Info("Finished traffic", zap.Int("successes", calls.Successes), zap.Int("failures", calls.Failures))
	lastRevision <- report.OperationsMaxRevision(histories)
	require.NoError(t, <-watched)
	return append(histories, watchers.Reports()...)
}

// startClients starts the clients of traffic.SimulateTraffic, and returns a function that stops them. SimulateTraffic
// itself fails on a slow machine, because it requires a minimum rate of calls and does not repeat its last put.
func startClients(t *testing.T, log *zap.Logger, members []string, load traffic.Traffic, callers *client.ClientSet) (stop func()) {
	var running sync.WaitGroup
	finish := make(chan struct{})
	limiter := rate.NewLimiter(rate.Limit(*callRate), *callRate)
	keys, storage := traffic.NewKeyStore(keyCount, "key"), traffic.NewKubernetesStorage()
	profile := traffic.KeyValueMedium

	require.NoError(t, traffic.SimulateKeyValueTraffic(t.Context(), &running, &profile, members, callers, load, traffic.RunTrafficLoopParam{
		QPSLimiter:                         limiter,
		IDs:                                callers.IdentityProvider(),
		LeaseIDStorage:                     identity.NewLeaseIDStorage(),
		NonUniqueRequestConcurrencyLimiter: traffic.NewConcurrencyLimiter(profile.MaxNonUniqueRequestConcurrency),
		KeyStore:                           keys,
		Storage:                            storage,
		Finish:                             finish,
	}))
	require.NoError(t, traffic.SimulateWatchTraffic(t.Context(), &running, &traffic.WatchDefault, members, callers, load, traffic.RunWatchLoopParam{
		Config: traffic.WatchDefault, QPSLimiter: limiter, KeyStore: keys, Storage: storage, Finish: finish, Logger: log,
	}))
	require.NoError(t, traffic.SimulateCompactionTraffic(t.Context(), &running, &traffic.CompactionDefault, members, callers, load, traffic.RunCompactLoopParam{
		Period: traffic.CompactionDefault.Period, Finish: finish,
	}))
	return func() {
		close(finish)
		running.Wait()
	}
}

// putLast ends the history with a successful write, as the validation requires. Each attempt has its own value, so that
// the validation can look up its outcome in the log.
func putLast(t *testing.T, members []string, callers *client.ClientSet) {
	last, err := callers.NewClient(members)
	require.NoError(t, err)
	defer last.Close()
	for attempt := 0; ; attempt++ {
		if _, err := last.Put(t.Context(), "tombstone", strconv.Itoa(attempt)); err == nil {
			return
		}
		time.Sleep(time.Second)
	}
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

// isTraffic excludes the members' own commands, such as lease checkpoints, which the model does not have.
func isTraffic(command *etcdserverpb.InternalRaftRequest) bool {
	return command.Put != nil || command.DeleteRange != nil || command.Txn != nil || command.Compaction != nil ||
		command.LeaseGrant != nil || command.LeaseRevoke != nil
}
