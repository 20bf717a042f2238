package io.actd.extensions.requestid;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.actors.cluster.TestCluster;
import io.actd.actors.cluster.TestMember;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberExtensions;
import io.actd.actors.member.MembershipController;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.statemachine.kv.Put;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A follower never applies a write that it receives in a snapshot, but the snapshot has the result of its request ID.
 */
@Tag("slow")
class ResultInSnapshotTest {
    @Test
    void writeReachesItsFollowerInASnapshot_getsItsResponse(@TempDir Path dir) {
        var extensions = new MemberExtensions(List.of(new RequestIdExtension()), List.of(), MembershipController.NONE);
        var reconfiguration = new MemberConfig.Reconfiguration(false, 1, false, "");
        try (var cluster = TestCluster.withExtensions(dir, reconfiguration, CorruptionCheckSettings.NONE, extensions)) {
            TestMember.ok(cluster.leader().put("key", "old"));
            var put = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key"))
                    .setPrevKv(true)
                    .build();
            var id = new RequestId(System.currentTimeMillis(), "x");
            var fingerprint = RequestFingerprint.of(id, new Put(put, PutOptions.getDefaultInstance()));

            var pending = cluster.writeIntoSnapshot(follower -> follower.propose(request ->
                    request.setPut(put).setUnixMillis(id.unixMillis()).setClientRequestId(fingerprint.toBytes())));

            var response = TestMember.ok(PutResponse.class, pending);
            assertEquals(3, response.getHeader().getRevision());
            assertEquals("old", response.getPrevKv().getValue().toStringUtf8());
        }
    }
}
