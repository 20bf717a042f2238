package io.actd.multijvm;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.UndoRequest;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

/** A recovery with default flags never uses a revision again (ADR 30, spec W-41). */
@Tag("slow")
class RestoredRevisionsIT {
    /** The revision of the snapshot. */
    private static final long SAVED = 3;

    @RegisterExtension
    static final Servers SHARED = new Servers();

    private static Path original;

    @RegisterExtension
    final Servers servers = new Servers();

    @BeforeAll
    static void saveSnapshot() {
        try (var member = SHARED.start()) {
            put(member, "old");
            assertEquals(SAVED, put(member, "saved"));
            original = snapshot(member);
        }
    }

    @Test
    void membersRestoredOneByOne_jumpAlikeAndKeepTheHistory() {
        var configs = servers.configureCluster(ServerUnderTest.ACTD, 3);
        restore(original, configs.get(0));
        restore(original, configs.get(1)); // the third gets the store from the leader
        var cluster = Members.start(servers, configs);
        long jump = put(cluster.member(0), "new") - 1;
        cluster.awaitEqualHashes();
        cluster.member(0).kill9();
        cluster.member(0).restart();

        for (var member : cluster.members()) {
            try (var client = member.connect()) {
                assertEquals("old", client.all(SAVED - 1).getKvs(0).getValue().toStringUtf8());
                assertEquals(client.all(SAVED).getKvsList(), client.all(jump).getKvsList());
                assertEquals(List.of(SAVED, jump + 1), watchedRevisions(client, SAVED, 2));
                assertEquals(List.of(jump + 1), watchedRevisions(client, jump, 1));
                for (long lost : List.of(SAVED + 1, SAVED + 2, jump - 1)) assertLost(client, lost, jump);
            }
        }
        try (var client = cluster.leader().connect()) {
            var changes = client.call(ExtensionGrpc.getChangesMethod(), changesAfter(SAVED - 1));
            assertEquals(2, changes.getChangesCount());
            assertTrue(changes.getChanges(0).getUnixMillis() > 0);
            client.call(ExtensionGrpc.getUndoMethod(), undo(SAVED - 1, jump + 1));
            assertEquals("old", cluster.leader().get("k"));

            client.compact(SAVED + 1);
            assertLost(client, SAVED, jump);
        }
        cluster.awaitEqualHashes();
    }

    private static void assertLost(EtcdClient client, long revision, long compactRevision) {
        assertCompacted(() -> client.all(revision));
        assertCompacted(() -> client.hashKv(revision));
        assertCompacted(() -> client.call(ExtensionGrpc.getChangesMethod(), changesAfter(revision)));
        assertCompacted(() -> client.call(ExtensionGrpc.getUndoMethod(), undo(revision, compactRevision)));
        var txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder().getRequestPutBuilder().setKey(bytes("other"));
        txn.addSuccessBuilder().getRequestRangeBuilder().setKey(bytes("k")).setRevision(revision);
        assertCompacted(() -> client.call(KVGrpc.getTxnMethod(), txn.build()));
        try (var watch = client.watch()) {
            watch.createForAll(revision);
            var response = watch.stream().await(1);
            assertTrue(response.getCanceled(), response::toString);
            assertEquals(compactRevision, response.getCompactRevision());
        }
    }

    private static void assertCompacted(Executable call) {
        var error = assertThrows(StatusRuntimeException.class, call);
        assertEquals(EtcdError.COMPACTED.text(), error.getStatus().getDescription());
    }

    private static List<Long> watchedRevisions(EtcdClient client, long from, int count) {
        try (var watch = client.watch()) {
            watch.createForAll(from);
            return Await.pollSlowly(
                            "the events", () -> Optional.of(watch.events(0)).filter(events -> events.size() >= count))
                    .stream()
                    .map(event -> event.getKv().getModRevision())
                    .toList();
        }
    }

    private static ChangesRequest changesAfter(long revision) {
        return ChangesRequest.newBuilder()
                .setKey(bytes("k"))
                .setAfterRevision(revision)
                .build();
    }

    private static UndoRequest undo(long to, long unchangedSince) {
        return UndoRequest.newBuilder()
                .setKey(bytes("k"))
                .setToRevision(to)
                .setUnchangedSince(unchangedSince)
                .build();
    }

    private static long put(ServerProcess member, String value) {
        return member.put("k", value).getHeader().getRevision();
    }

    private static Path snapshot(ServerProcess member) {
        var file = SHARED.newDirectory().resolve("snapshot.db");
        run("../bin/actdctl", "--endpoints=" + member.endpoint(), "snapshot", "save", file.toString());
        return file;
    }

    private static void restore(Path snapshot, ServerConfig member) {
        run(
                "../bin/actdutl",
                "snapshot",
                "restore",
                snapshot.toString(),
                "--data-dir=" + member.dataDir(),
                "--name=" + member.name(),
                "--initial-cluster=" + member.initialCluster(),
                "--initial-advertise-peer-urls=" + member.peerUrl());
    }

    private static void run(String... command) {
        var result = ExternalCommand.run(List.of(command), Map.of(), "");
        assertEquals(0, result.exitCode(), result::all);
    }
}
