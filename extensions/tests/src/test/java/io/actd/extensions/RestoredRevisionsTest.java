package io.actd.extensions;

import static io.actd.cli.actdutl.ActdutlRunner.actdutl;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.cli.actdctl.TestCluster;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.grpc.client.RpcStream;
import io.actd.grpc.client.TlsOptions;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.UndoRequest;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** A recovery with default flags never uses a revision again (ADR 30, spec W-41). */
@Tag("slow")
class RestoredRevisionsTest {
    /** The revision of the snapshot. */
    private static final long SAVED = 3;

    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final long TIMEOUT_NANOS = TestCluster.TIMEOUT.toNanos();

    @AutoClose
    private TestCluster hosts;

    private Path snapshot;

    @BeforeEach
    void saveSnapshot(@TempDir Path directory) {
        hosts = new TestCluster(directory);
        snapshot = directory.resolve("snapshot.db");
        var original = hosts.host(4);
        original.start().node();
        for (var command : List.of("put k old", "put k saved", "snapshot save " + snapshot)) {
            hosts.succeed("--endpoints=" + original.clientUrl + " " + command);
        }
        original.stop();
    }

    @Test
    void membersRestoredOneByOne_jumpAlikeAndKeepTheHistory() {
        var members = List.of(hosts.host(1), hosts.host(2), hosts.host(3));
        var initial =
                members.stream().map(host -> host.flags.get("initial-cluster")).collect(Collectors.joining(","));
        members.subList(0, 2).forEach(host -> restore(host, initial)); // the third gets the store from the leader
        // The calls below are not repeated, so a stall of the machine should not cause an election.
        TestCluster.start(members, Map.of("initial-cluster", initial, "election-timeout", "3000"));
        var first = members.getFirst();
        hosts.retry("--endpoints=" + first.clientUrl + " get k");
        hosts.succeed("--endpoints=" + first.clientUrl + " put k new");
        assertEqualHashes(members);
        first.stop();
        first.start().node();
        assertEqualHashes(members);

        try (var client = connect(first)) {
            long jump = range(client, 0).getHeader().getRevision() - 1;
            members.forEach(host -> assertHistory(host, jump));

            var changes = client.call(ExtensionGrpc.getChangesMethod(), changesAfter(SAVED - 1));
            assertEquals(2, changes.getChangesCount());
            assertTrue(changes.getChanges(0).getUnixMillis() > 0);
            client.call(ExtensionGrpc.getUndoMethod(), undo(SAVED - 1, jump + 1));
            assertEquals("old", range(client, 0).getKvs(0).getValue().toStringUtf8());

            hosts.succeed("--endpoints=" + first.clientUrl + " compaction " + (SAVED + 1));
            assertLost(client, SAVED, jump);
        }
        assertEqualHashes(members);
    }

    private void restore(TestCluster.Host host, String initialCluster) {
        var output = actdutl(
                "snapshot",
                "restore",
                snapshot,
                "--data-dir=" + host.dataDir,
                "--name=" + host.flags.get("name"),
                "--initial-cluster=" + initialCluster,
                "--initial-advertise-peer-urls=" + host.peerUrl);
        assertTrue(output.startsWith("0 "), output);
    }

    private void assertEqualHashes(List<TestCluster.Host> members) {
        var hashes = new ArrayList<List<Object>>();
        for (var host : members) {
            hosts.retry("--endpoints=" + host.clientUrl + " get k"); // waits until the member has caught up
            try (var client = connect(host)) {
                var hash = hash(client, 0);
                hashes.add(List.of(hash.getHeader().getRevision(), hash.getHash()));
            }
        }
        assertEquals(1, hashes.stream().distinct().count(), hashes::toString);
    }

    private static void assertHistory(TestCluster.Host host, long jump) {
        try (var client = connect(host)) {
            assertEquals("old", range(client, SAVED - 1).getKvs(0).getValue().toStringUtf8());
            assertEquals(range(client, SAVED).getKvsList(), range(client, jump).getKvsList());
            assertEquals(List.of(SAVED, jump + 1), watchedRevisions(client, SAVED, 2));
            assertEquals(List.of(jump + 1), watchedRevisions(client, jump, 1));
            for (long lost : List.of(SAVED + 1, SAVED + 2, jump - 1)) assertLost(client, lost, jump);
        }
    }

    private static void assertLost(RpcClient client, long revision, long compactRevision) {
        assertCompacted(() -> range(client, revision));
        assertCompacted(() -> hash(client, revision));
        assertCompacted(() -> client.call(ExtensionGrpc.getChangesMethod(), changesAfter(revision)));
        assertCompacted(() -> client.call(ExtensionGrpc.getUndoMethod(), undo(revision, compactRevision)));
        var txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8("other"));
        txn.addSuccessBuilder().getRequestRangeBuilder().setKey(KEY).setRevision(revision);
        assertCompacted(() -> client.call(KVGrpc.getTxnMethod(), txn.build()));
        try (var watch = watch(client, revision)) {
            var response = watch.next(TIMEOUT_NANOS);
            assertTrue(response.getCanceled(), response::toString);
            assertEquals(compactRevision, response.getCompactRevision());
        }
    }

    private static void assertCompacted(Executable call) {
        assertEquals(
                EtcdError.COMPACTED.text(),
                assertThrows(RpcException.class, call).text());
    }

    private static List<Long> watchedRevisions(RpcClient client, long from, int count) {
        var revisions = new ArrayList<Long>();
        try (var watch = watch(client, from)) {
            while (revisions.size() < count) {
                for (var event : watch.next(TIMEOUT_NANOS).getEventsList()) {
                    revisions.add(event.getKv().getModRevision());
                }
            }
        }
        return revisions;
    }

    /** Returns a watch of all keys, after its first response. */
    private static RpcStream<WatchRequest, WatchResponse> watch(RpcClient client, long from) {
        var zero = ByteString.copyFrom(new byte[1]);
        var request = WatchRequest.newBuilder();
        request.getCreateRequestBuilder().setKey(zero).setRangeEnd(zero).setStartRevision(from);
        var watch = client.stream(WatchGrpc.getWatchMethod());
        watch.send(request.build(), false);
        assertTrue(watch.next(TIMEOUT_NANOS).getCreated());
        return watch;
    }

    private static RangeResponse range(RpcClient client, long revision) {
        var request = RangeRequest.newBuilder().setKey(KEY).setRevision(revision);
        return client.call(KVGrpc.getRangeMethod(), request.build());
    }

    private static HashKVResponse hash(RpcClient client, long revision) {
        var request = HashKVRequest.newBuilder().setRevision(revision);
        return client.call(MaintenanceGrpc.getHashKVMethod(), request.build());
    }

    private static ChangesRequest changesAfter(long revision) {
        return ChangesRequest.newBuilder()
                .setKey(KEY)
                .setAfterRevision(revision)
                .build();
    }

    private static UndoRequest undo(long to, long unchangedSince) {
        return UndoRequest.newBuilder()
                .setKey(KEY)
                .setToRevision(to)
                .setUnchangedSince(unchangedSince)
                .build();
    }

    private static RpcClient connect(TestCluster.Host host) {
        var endpoints = List.of(URI.create(host.clientUrl));
        var tls = new TlsOptions(null, null, null, false);
        return new RpcClient(
                new RpcClient.Settings(endpoints, tls, TestCluster.TIMEOUT, TestCluster.TIMEOUT, "", "", ""));
    }
}
