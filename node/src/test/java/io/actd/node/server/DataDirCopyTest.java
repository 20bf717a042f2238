package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Throwables;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.actd.node.Actd;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.actd.testkit.TestSize;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * kubeadm copies the data directory of a running member before an upgrade, and rolls back by copying it over the old
 * one (kubeadm#3324, kubernetes#65580). These tests know nothing about the files except the WAL's directory, so they
 * must keep passing when the format changes.
 */
@Tag("slow")
@Timeout(300)
class DataDirCopyTest {
    private static final int KEYS = 7;

    /** These puts fill the first WAL segment. */
    private static final int MANY_PUTS = 130;

    @TempDir
    Path dir;

    /** The contents of the files of a data directory, by relative path. */
    private record Copy(TreeMap<Path, ByteString> files) {
        /** Reads until nothing changes in the meantime, so that the result is the state at one point in time. */
        static Copy of(Map<String, String> flags) throws IOException {
            Copy previous = null;
            while (true) {
                try {
                    var next = read(Path.of(flags.get("data-dir")));
                    if (next.equals(previous)) return next;
                    previous = next;
                } catch (NoSuchFileException | UncheckedIOException e) {
                    if (!(Throwables.getRootCause(e) instanceof NoSuchFileException)) throw e;
                }
            }
        }

        private static Copy read(Path dataDir) throws IOException {
            var files = new TreeMap<Path, ByteString>();
            try (var paths = Files.walk(dataDir)) {
                for (var file : paths.filter(Files::isRegularFile).toList()) {
                    files.put(dataDir.relativize(file), ByteString.copyFrom(Files.readAllBytes(file)));
                }
            }
            return new Copy(files);
        }

        /** Like {@code cp -r}: other files stay. */
        void copyOver(Map<String, String> flags) throws IOException {
            for (var file : files.entrySet()) {
                var target = Path.of(flags.get("data-dir")).resolve(file.getKey());
                Files.createDirectories(target.getParent());
                Files.write(target, file.getValue().toByteArray());
            }
        }

        void replace(Map<String, String> flags) throws IOException {
            new SystemDisk().delete(Path.of(flags.get("data-dir")));
            copyOver(flags);
        }
    }

    /** A member and its client. Each put depends only on its revision, so every revision has one correct state. */
    private record Running(Actd member, ManagedChannel channel) implements AutoCloseable {
        static Running start(Map<String, String> flags) throws StartupException {
            var member = Actd.start(flags);
            var address = URI.create(member.clientUrls().getFirst()).getAuthority();
            return new Running(
                    member,
                    NettyChannelBuilder.forTarget(address).usePlaintext().build());
        }

        private KVGrpc.KVBlockingStub kv() {
            return KVGrpc.newBlockingStub(channel).withDeadlineAfter(60, TimeUnit.SECONDS);
        }

        private RangeResponse all(long revision) {
            var zero = ByteString.copyFrom(new byte[1]);
            return kv().range(RangeRequest.newBuilder()
                    .setKey(zero)
                    .setRangeEnd(zero)
                    .setRevision(revision)
                    .build());
        }

        long revision() {
            return all(0).getHeader().getRevision();
        }

        void put(int count) {
            long last = revision();
            for (long revision = last + 1; revision <= last + count; revision++) {
                var kv = writtenAt(revision);
                kv().put(PutRequest.newBuilder()
                        .setKey(kv.getKey())
                        .setValue(kv.getValue())
                        .build());
            }
        }

        void compact() {
            kv().compact(CompactionRequest.newBuilder()
                    .setRevision(revision())
                    .setPhysical(true)
                    .build());
        }

        void defragment() {
            MaintenanceGrpc.newBlockingStub(channel).defragment(DefragmentRequest.getDefaultInstance());
        }

        /**
         * Checks the revisions that are not compacted, and returns the current one. Each revision shows the last
         * {@link #KEYS} puts, so the small size reads only one in that many.
         */
        long verify() {
            return verifyUpTo(revision());
        }

        long verifyUpTo(long current) {
            try {
                for (long revision = current; revision > 1; revision -= TestSize.of(KEYS, 1)) {
                    var expected = new TreeMap<Long, KeyValue>();
                    for (long put = Math.max(2, revision - KEYS + 1); put <= revision; put++) {
                        expected.put(put % KEYS, writtenAt(put));
                    }
                    assertTrue(
                            List.copyOf(expected.values()).equals(all(revision).getKvsList()),
                            "wrong at revision " + revision);
                }
            } catch (StatusRuntimeException e) {
                assertEquals(Status.Code.OUT_OF_RANGE, e.getStatus().getCode(), e::toString);
            }
            return current;
        }

        private static KeyValue writtenAt(long revision) {
            return KeyValue.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key" + revision % KEYS))
                    .setValue(
                            ByteString.copyFromUtf8("%10d".formatted(revision).repeat(revision % 3 == 0 ? 20_000 : 1)))
                    .setCreateRevision(2 + (revision - 2) % KEYS)
                    .setModRevision(revision)
                    .setVersion(1 + (revision - 2) / KEYS)
                    .build();
        }

        @Override
        public void close() {
            channel.shutdownNow();
            member.close();
        }
    }

    private Map<String, String> member(String name, String backend) {
        var flags = MemberFlags.of(name, dir.resolve(name), "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        flags.put("backend", backend);
        return flags;
    }

    static List<Arguments> backendsAndRestarts() {
        var all = List.of(
                Arguments.of("leveldb", true),
                Arguments.of("rocksdb", false),
                Arguments.of("leveldb", false),
                Arguments.of("rocksdb", true));
        return TestSize.of(all.subList(0, 2), all);
    }

    @ParameterizedTest
    @MethodSource("backendsAndRestarts")
    void consistentCopy_startsWithItsState(String backend, boolean restartAfterCopy) throws Exception {
        var flags = member("m1", backend);
        Copy copy;
        try (var member = Running.start(flags)) {
            member.put(20);
            member.compact();
            copy = Copy.of(flags);
            if (!restartAfterCopy) {
                member.defragment();
                member.put(MANY_PUTS);
                member.compact();
            }
        }
        if (restartAfterCopy) assertStartsAt(21, flags, MANY_PUTS);

        copy.copyOver(flags);
        assertStartsAt(21, flags, MANY_PUTS);
        assertStartsAt(21 + MANY_PUTS, flags, 1);
        copy.replace(flags);
        assertStartsAt(21, flags, 1);
    }

    private static void assertStartsAt(long revision, Map<String, String> flags, int puts) throws StartupException {
        try (var member = Running.start(flags)) {
            assertEquals(revision, member.verify());
            member.put(puts);
        }
    }

    /** A slow copy lists the files first, and then reads each at a later time, if it still exists. */
    @ParameterizedTest
    @ValueSource(strings = {"leveldb", "rocksdb"})
    void copyTakenDuringWrites_isConsistentOrRefused(String backend) throws Exception {
        var flags = member("m1", backend);
        var states = new ArrayList<Copy>();
        try (var member = Running.start(flags)) {
            for (int step = 0; step < 8; step++) {
                member.put(5);
                if (step % 3 == 2) member.compact();
                if (step % 4 == 3) member.defragment();
                states.add(Copy.of(flags));
            }
        }
        var stopped = Copy.of(flags);
        for (int seed = 0; seed < Integer.getInteger("actd.seeds", TestSize.of(3, 16)); seed++) {
            var random = new Random(seed);
            int first = random.nextInt(states.size() - 2);
            var copy = new Copy(new TreeMap<>());
            for (var file : states.get(first).files().keySet()) {
                var content = states.get(first + random.nextInt(3)).files().get(file);
                if (content != null) copy.files().put(file, content);
            }
            (random.nextBoolean() ? stopped : copy).replace(flags);
            copy.copyOver(flags);
            try (var member = Running.start(flags)) {
                assertTrue(member.verify() >= 1 + 5L * (first + 1), "a write from before the copy is lost");
                member.put(1);
                member.verify();
            } catch (StartupException e) {
                assertTrue(e.getMessage().contains("actdutl salvage"), e::getMessage);
            }
        }
    }

    @Test
    void walCopiedBeforeStore_isRefusedUntilForced() throws Exception {
        var flags = member("m1", "leveldb");
        assertStartsAt(1, flags, 5);
        var wal = Copy.of(flags);
        wal.files().keySet().removeIf(file -> !file.startsWith("member/wal"));
        assertStartsAt(6, flags, 5);
        wal.copyOver(flags);

        var refused = assertThrows(StartupException.class, () -> Actd.start(flags));
        assertTrue(refused.getMessage().contains("--force-new-cluster"), refused::getMessage);
        flags.put("force-new-cluster", "true");
        long jumped;
        try (var member = Running.start(flags)) {
            member.verifyUpTo(11);
            assertEquals(member.all(11).getKvsList(), member.all(0).getKvsList());
            jumped = member.revision();
        }
        assertTrue(jumped > 11);
        flags.remove("force-new-cluster");
        try (var member = Running.start(flags)) {
            assertEquals(jumped, member.revision());
        }
    }

    /** A new WAL has all of its entries, so the member would rebuild the damaged store as an empty one. */
    @Test
    void walMissingAndStoreDamaged_isRefusedAndUnchanged() throws Exception {
        var flags = member("m1", "leveldb");
        assertStartsAt(1, flags, 5);
        var copy = Copy.of(flags);
        copy.files().keySet().removeIf(file -> file.startsWith("member/wal"));
        copy.files()
                .replaceAll((file, content) ->
                        file.startsWith("member/snap") ? content.substring(content.size() / 2) : content);
        copy.replace(flags);
        var refused = assertThrows(StartupException.class, () -> Actd.start(flags));
        assertTrue(refused.getMessage().contains("but no WAL"), refused::getMessage);
        assertEquals(copy, Copy.of(flags));
    }

    @Test
    void oneOfThreeRolledBack_getsTheDataOfTheOthers() throws Exception {
        var flags = cluster();
        var members = start(flags);
        try {
            members.getFirst().put(10);
            var copy = Copy.of(flags.getLast());
            members.getLast().put(MANY_PUTS);
            members.removeLast().close();
            copy.copyOver(flags.getLast());
            members.add(Running.start(flags.getLast()));
            assertEquals(11 + MANY_PUTS, members.getLast().verify());
        } finally {
            members.forEach(Running::close);
        }
    }

    /** The two members with the older copies elect a leader, which replaces entries that the third has applied. */
    @Test
    void allThreeRolledBackToDifferentTimes_agree() throws Exception {
        var flags = cluster();
        var copies = new ArrayList<Copy>();
        var members = start(flags);
        try {
            members.getFirst().put(10);
            for (var each : flags.subList(0, 2)) copies.add(Copy.of(each));
            members.getLast().put(10);
            copies.add(Copy.of(flags.getLast()));
        } finally {
            members.forEach(Running::close);
        }
        for (int i = 0; i < 3; i++) copies.get(i).copyOver(flags.get(i));

        members = start(flags.subList(0, 2));
        try {
            members.add(Running.start(flags.getLast()));
            for (var member : members) assertEquals(11, member.verify());
        } finally {
            members.forEach(Running::close);
        }
    }

    private List<Map<String, String>> cluster() {
        var all =
                IntStream.range(0, 3).mapToObj(i -> member("m" + i, "leveldb")).toList();
        var cluster = String.join(",", Lists.transform(all, flags -> flags.get("initial-cluster")));
        all.forEach(flags -> flags.put("initial-cluster", cluster));
        return all;
    }

    private static List<Running> start(List<Map<String, String>> all) throws Exception {
        List<Callable<Running>> starts = Lists.transform(all, flags -> () -> Running.start(flags));
        var members = new ArrayList<Running>();
        try (var pool = Executors.newCachedThreadPool()) {
            for (var started : pool.invokeAll(starts, 120, TimeUnit.SECONDS)) members.add(started.get());
        }
        return members;
    }
}
