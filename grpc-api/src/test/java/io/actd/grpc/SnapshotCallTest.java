package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthEnableResponse;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleAddResponse;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserAddResponse;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserGrantRoleResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.SnapshotResponse;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code Maintenance.Snapshot} (spec MT-13). Tests with real processes show that etcd accepts the file. */
class SnapshotCallTest {
    private static final MethodDescriptor<SnapshotRequest, SnapshotResponse> SNAPSHOT = TestServer.method(
            MethodType.SERVER_STREAMING,
            "etcdserverpb.Maintenance/Snapshot",
            SnapshotRequest.getDefaultInstance(),
            SnapshotResponse.getDefaultInstance());

    @TempDir
    Path directory;

    private static Iterator<SnapshotResponse> snapshot(TestServer server) {
        return ClientCalls.blockingServerStreamingCall(
                server.channel(), SNAPSHOT, CallOptions.DEFAULT, SnapshotRequest.getDefaultInstance());
    }

    /** Verifies the trailing checksum, and returns the file without it. */
    private Path save(Iterator<SnapshotResponse> parts) throws Exception {
        var file = Files.createTempFile(directory, "snapshot", ".db");
        var sha256 = MessageDigest.getInstance("SHA-256");
        long remaining = -1;
        try (var out = Files.newOutputStream(file)) {
            while (parts.hasNext()) {
                var part = parts.next();
                if (!parts.hasNext()) {
                    assertArrayEquals(sha256.digest(), part.getBlob().toByteArray());
                    assertEquals(0, part.getRemainingBytes());
                    break;
                }
                int length = part.getBlob().size();
                assertEquals(part.getRemainingBytes() > 0 ? 32 << 10 : length, length);
                if (remaining >= 0) assertEquals(remaining - length, part.getRemainingBytes());
                remaining = part.getRemainingBytes();
                sha256.update(part.getBlob().asReadOnlyByteBuffer());
                part.getBlob().writeTo(out);
            }
        }
        assertEquals(0, remaining);
        assertEquals(0, Files.size(file) % 512);
        return file;
    }

    private static TreeMap<ByteString, ByteString> records(Path file, String bucket) {
        var records = new TreeMap<ByteString, ByteString>(ByteString.unsignedLexicographicalComparator());
        try (var open = BoltFile.open(file)) {
            open.read(bucket, (key, value) -> records.put(ByteString.copyFrom(key), ByteString.copyFrom(value)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return records;
    }

    @Test
    @Tag("slow")
    void serverStopsDuringSnapshot_finishesIt() throws Exception {
        try (var server = TestServer.start(directory.resolve("member"))) {
            var put = PutRequest.newBuilder().setKey(bytes("k")).setValue(ByteString.copyFrom(new byte[1 << 20]));
            for (int i = 0; i < 16; i++) new TestCalls(server).put(put.build());
            var parts = snapshot(server);
            assertTrue(parts.hasNext());
            server.stopServing(Duration.ofMinutes(1));
            assertEquals(16, records(save(parts), "key").size());
        }
    }

    @Test
    void snapshot_containsEveryAcknowledgedWrite() throws Exception {
        try (var server = TestServer.start(directory.resolve("member"))) {
            var calls = new TestCalls(server);
            for (int round = 0; round < 30; round++) {
                var value = ByteString.copyFrom(new byte[1 << (round % 21)]);
                calls.put(PutRequest.newBuilder()
                        .setKey(bytes("k" + round))
                        .setValue(value)
                        .build());
                if (round % 7 == 0) {
                    // One record per revision, including the Put that was just acknowledged.
                    assertEquals(
                            round + 1, records(save(snapshot(server)), "key").size());
                }
            }
            assertEquals(1, records(save(snapshot(server)), "members").size());
            assertEquals(
                    bytes("3.7.0"), records(save(snapshot(server)), "cluster").get(bytes("clusterVersion")));
        }
    }

    /** Its length is announced before it is read; so keys written or compacted meanwhile must not change it. */
    @Test
    @Tag("slow")
    void concurrentWritesAndCompactions_snapshotIsIntact() throws Exception {
        try (var server = TestServer.start(directory.resolve("member"))) {
            var calls = new TestCalls(server);
            var stopping = new AtomicBoolean();
            var writer = Thread.ofPlatform().start(() -> {
                for (int i = 0; !stopping.get(); i++) {
                    calls.put("k" + i % 50, "v".repeat(i % 3000));
                    if (i % 100 == 99) calls.compact(i - 20, false);
                }
            });
            try {
                for (int round = 0; round < 25; round++) {
                    var records = records(save(snapshot(server)), "key");
                    var next = records(save(snapshot(server)), "key");
                    assertTrue(records.isEmpty()
                            || ByteString.unsignedLexicographicalComparator().compare(records.lastKey(), next.lastKey())
                                    <= 0);
                }
            } finally {
                stopping.set(true);
                writer.join();
            }
        }
    }

    @Test
    void clientsDisconnect_memoryIsFreed() throws Exception {
        try (var server = TestServer.start(directory.resolve("member"))) {
            var calls = new TestCalls(server);
            var value = ByteString.copyFrom(new byte[1 << 20]);
            for (int i = 0; i < 12; i++) {
                calls.put(PutRequest.newBuilder()
                        .setKey(bytes("k" + i))
                        .setValue(value)
                        .build());
            }
            var responseMemory =
                    server.member().memory().of(io.actd.persistence.environment.MemoryBudgets.Budget.REPLIES);
            var open = new ArrayList<io.grpc.ManagedChannel>();
            for (int i = 0; i < 5; i++) {
                var channel = server.newChannel();
                open.add(channel);
                ClientCalls.blockingServerStreamingCall(
                                channel, SNAPSHOT, CallOptions.DEFAULT, SnapshotRequest.getDefaultInstance())
                        .next();
            }
            assertTrue(responseMemory.usedBytes() > 0);
            open.forEach(io.grpc.ManagedChannel::shutdownNow);
            TestServer.await("all memory is freed", () -> responseMemory.usedBytes() == 0);
        }
    }

    @Test
    void anonymousCallerWithAuthEnabled_isRejected() throws Exception { // requires the root role
        try (var server = TestServer.start(directory.resolve("member"))) {
            server.call(
                    "etcdserverpb.Auth/UserAdd",
                    AuthUserAddRequest.newBuilder()
                            .setName("root")
                            .setPassword("pw")
                            .build(),
                    AuthUserAddResponse.getDefaultInstance());
            server.call(
                    "etcdserverpb.Auth/RoleAdd",
                    AuthRoleAddRequest.newBuilder().setName("root").build(),
                    AuthRoleAddResponse.getDefaultInstance());
            server.call(
                    "etcdserverpb.Auth/UserGrantRole",
                    AuthUserGrantRoleRequest.newBuilder()
                            .setUser("root")
                            .setRole("root")
                            .build(),
                    AuthUserGrantRoleResponse.getDefaultInstance());
            server.call(
                    "etcdserverpb.Auth/AuthEnable",
                    AuthEnableRequest.getDefaultInstance(),
                    AuthEnableResponse.getDefaultInstance());
            assertEquals("INVALID_ARGUMENT etcdserver: user name is empty", TestServer.errorOf(() -> snapshot(server)
                    .next()));
        }
    }

    @Test
    void concurrentSnapshots_areAllComplete() throws Exception {
        try (var server = TestServer.start(directory.resolve("member"))) {
            new TestCalls(server).put("k", "v");
            var all = List.of(snapshot(server), snapshot(server), snapshot(server), snapshot(server));
            for (var each : all) assertEquals(1, records(save(each), "key").size());
        }
    }
}
