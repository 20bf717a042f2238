package io.actd.cli.actdutl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.node.Actd;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.wal.ConfChange;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.cluster.ConfChangeRules.AutomaticChange;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an export does with the state and the commands that only actd has. */
class ExporterTest {
    private static String refusal(InternalRaftRequest.Builder command, boolean hasQuotas) {
        return Exporter.actdFeature(new Entry(1, 1, Entry.Type.NORMAL, CommandPayload.of(command.build())), hasQuotas);
    }

    private static String refusal(byte[] confChange) {
        return Exporter.actdFeature(new Entry(1, 1, Entry.Type.CONF_CHANGE, Payload.of(confChange)), false);
    }

    private static InternalRaftRequest.Builder put() {
        return InternalRaftRequest.newBuilder()
                .setPut(PutRequest.getDefaultInstance())
                .setUnixMillis(1);
    }

    @Test
    void unappliedEntry_isRefusedIfEtcdWouldApplyItDifferently() {
        assertNull(refusal(put(), false));
        assertNull(refusal(
                put().setLeaseGrant(LeaseGrantRequest.getDefaultInstance()).setClientHash(1), false));
        assertNull(refusal(InternalRaftRequest.newBuilder(), true));
        assertEquals("is subject to prefix quotas", refusal(put(), true));
        assertEquals("uses client_request_id", refusal(put().setClientRequestId(ByteString.copyFromUtf8("id")), false));
        assertTrue(refusal(put().setPutOptions(PutOptions.getDefaultInstance()), false)
                .contains("put_options"));
        assertEquals("uses undo", refusal(put().clearPut().setUndo(UndoRequest.getDefaultInstance()), false));
        assertEquals(
                "uses quota_set", refusal(put().clearPut().setQuotaSet(QuotaSetRequest.getDefaultInstance()), false));
    }

    @Test
    void unappliedDemotion_isRefused() {
        var voter = Member.newBuilder().setID(2).build();
        var demotion = new AutomaticChange(ConfChange.Type.AddLearnerNode, voter, 0, ByteString.copyFromUtf8("reason"));
        assertEquals("is a change of managed membership", refusal(ConfChanges.automatic(1, demotion)));
        assertNull(refusal(ConfChanges.remove(1, 2)));
    }

    @Test
    void export_omitsActdsBucketsAndSaysSo(@TempDir Path dir) throws Exception {
        var flags = MemberFlags.of("m", dir.resolve("m"), "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        try (var member = Actd.start(flags);
                var http = HttpClient.newHttpClient()) {
            var put = HttpRequest.newBuilder(URI.create(member.clientUrls().getFirst() + "/v3/kv/put"))
                    .POST(BodyPublishers.ofString("{\"key\":\"aw==\"}"));
            assertEquals(200, http.send(put.build(), BodyHandlers.discarding()).statusCode());
        }
        var result = new Exporter(dir.resolve("m"), null).writeTo(dir.resolve("etcd"));
        assertEquals(List.of("the times of revisions: history can be read only by revision"), result.omitted());
        try (var db = BoltFile.open(dir.resolve("etcd/member/snap/db"))) {
            var buckets = String.join(" ", db.buckets());
            assertTrue(buckets.endsWith("members_removed meta"), buckets);
        }
    }
}
