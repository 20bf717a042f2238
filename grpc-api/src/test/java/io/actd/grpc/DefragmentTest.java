package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.CompactionResponse;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.DefragmentResponse;
import io.actd.protocol.api.DowngradeRequest;
import io.actd.protocol.api.DowngradeRequest.DowngradeAction;
import io.actd.protocol.api.DowngradeResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Defragment and Downgrade. */
class DefragmentTest {
    private static final int VALUE_BYTES = 100_000;

    private TestServer server;
    private File storeDir;

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir);
        storeDir = dir.resolve("member/snap").toFile();
        assertTrue(storeDir.isDirectory());
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    private long put(ByteString value) {
        var put = PutRequest.newBuilder().setKey(bytes("k")).setValue(value).build();
        return server.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance())
                .getHeader()
                .getRevision();
    }

    private StatusResponse status() {
        return server.call(
                "etcdserverpb.Maintenance/Status",
                StatusRequest.getDefaultInstance(),
                StatusResponse.getDefaultInstance());
    }

    private void putAndCompact(int values) {
        var random = new Random(1);
        long revision = 0;
        for (int i = 0; i < values; i++) {
            byte[] value = new byte[VALUE_BYTES];
            random.nextBytes(value);
            revision = put(ByteString.copyFrom(value));
        }
        var compaction = CompactionRequest.newBuilder().setRevision(revision).build();
        server.call("etcdserverpb.KV/Compact", compaction, CompactionResponse.getDefaultInstance());
    }

    @Test
    @Tag("slow")
    void muchCompactedSpace_isReclaimedAutomatically() throws Exception {
        putAndCompact(300);
        var state = server.member().state();
        TestServer.await("the records are deleted", () -> state.store().space().sizeInUseBytes() < 2L * VALUE_BYTES);
        // Checks the files, because the size in a Status response may predate the Puts.
        TestServer.await("the files shrink", () -> bytesBelow(storeDir) < 50L * VALUE_BYTES);
    }

    private static long bytesBelow(File file) {
        var inner = file.listFiles();
        return inner == null
                ? file.length()
                : Arrays.stream(inner).mapToLong(DefragmentTest::bytesBelow).sum();
    }

    @Test
    @Tag("slow")
    void defragmentDuringWrites_reclaimsSpace() throws Exception { // spec MT-11
        putAndCompact(150); // too few for the member to defragment by itself
        var defragmented = new CompletableFuture<DefragmentResponse>();
        Thread.ofPlatform()
                .start(() -> defragmented.complete(server.call(
                        "etcdserverpb.Maintenance/Defragment",
                        DefragmentRequest.getDefaultInstance(),
                        DefragmentResponse.getDefaultInstance())));
        while (!defragmented.isDone()) put(bytes("small"));
        assertEquals(DefragmentResponse.getDefaultInstance(), defragmented.join());
        assertTrue(
                status().getDbSize() < 50L * VALUE_BYTES,
                "the size shrinks immediately, so that an alarm can be deactivated");
    }

    private String downgrade(DowngradeAction action, String version) {
        var request = DowngradeRequest.newBuilder().setAction(action).setVersion(version);
        return server.call(
                        "etcdserverpb.Maintenance/Downgrade", request.build(), DowngradeResponse.getDefaultInstance())
                .getVersion();
    }

    private String downgradeError(DowngradeAction action, String version) {
        return TestServer.errorOf(() -> downgrade(action, version));
    }

    @Test
    void downgrade_isValidatedEnabledAndCancelled() throws Exception { // spec MT-16
        TestServer.await(
                "the cluster version is decided",
                () -> server.member().state().members().clusterVersion() != null);
        for (var version : List.of("3.6", "3.6.0", "3.6.0-rc.1", "3.6.1+more")) {
            assertEquals("3.7", downgrade(DowngradeAction.VALIDATE, version));
        }
        for (var version : List.of("soon", "v3.6", "3", "3.6-rc", "")) {
            assertEquals(
                    "INVALID_ARGUMENT etcdserver: wrong downgrade target version format",
                    downgradeError(DowngradeAction.VALIDATE, version));
        }
        assertEquals(
                "INVALID_ARGUMENT etcdserver: invalid downgrade target version",
                downgradeError(DowngradeAction.ENABLE, "3.5.0"));
        assertEquals("3.7", downgrade(DowngradeAction.ENABLE, "3.6.0"));
        assertEquals("3.6.0", status().getDowngradeInfo().getTargetVersion());
        assertEquals("3.6.0", status().getStorageVersion());
        assertEquals(
                "FAILED_PRECONDITION etcdserver: cluster has a downgrade job in progress",
                downgradeError(DowngradeAction.VALIDATE, "3.6.0"));
        assertEquals("3.7", downgrade(DowngradeAction.CANCEL, ""));
        assertTrue(!status().getDowngradeInfo().getEnabled());
        assertEquals("3.7.0", status().getStorageVersion());
        assertEquals("3.7", downgrade(DowngradeAction.CANCEL, ""));
    }
}
