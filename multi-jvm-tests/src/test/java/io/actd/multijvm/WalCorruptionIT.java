package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.report.TestCounters;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.multijvm.wal.WalFile;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.TestSize;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Truncates the WAL of a stopped member. The member either starts with all entries before a torn tail, or fails to
 * start and names the corrupt offset (track record D12; spec FM-33…FM-35). The WAL's unit tests try every offset.
 */
@Tag("slow")
class WalCorruptionIT {
    private static final int PUTS = 40;
    private static final int RANDOM_TRUNCATIONS = 30;
    private static final long SEED = Long.getLong("faults.seed", 1);
    /** The errors for a truncated WAL that is otherwise intact but ends before the last applied entry. */
    private static final Pattern SHORT_LOG =
            Pattern.compile("ends at entry \\d+, but the store holds entry \\d+|commit-within-log broken");

    private static final String VALUE_PREFIX = "value-of-put-";

    @RegisterExtension
    static final Servers SERVERS = new Servers();

    private static ServerConfig template;
    private static WalFile wal;

    @BeforeAll
    static void makeMember() {
        Assumptions.assumeTrue(
                ServerUnderTest.underTest() == ServerUnderTest.ACTD,
                "etcd 3.4 hangs when its log is shorter than its store");
        ServerProcess server = SERVERS.start();
        try (EtcdClient client = server.connect()) {
            for (int i = 0; i < PUTS; i++) client.put("k%03d".formatted(i), VALUE_PREFIX + i);
        }
        server.terminate();
        template = server.config();
        wal = WalFile.readOnlySegment(template.walDir());
        assertEquals(PUTS, wal.countBefore(Long.MAX_VALUE, VALUE_PREFIX));
    }

    static Stream<Long> cuts() {
        SplittableRandom random = new SplittableRandom(SEED);
        Stream<Long> inside = random.longs(RANDOM_TRUNCATIONS, 0, wal.end()).boxed();
        List<WalFile.Record> records = wal.records();
        long middle = records.get(records.size() / 2).begin();
        long tornTail = wal.end() - 1;
        return TestSize.of(
                Stream.of(middle),
                Stream.concat(Stream.of(0L, middle, records.getLast().begin() + 8, tornTail), inside));
    }

    @ParameterizedTest
    @MethodSource("cuts")
    void truncatedWal_keepsPrefixOrFailsToStart(long offset) {
        ServerConfig config = copy();
        WalFile.truncate(segmentOf(config), offset);
        assertStartsOrReportsCorruption(config, offset, (int) wal.countBefore(offset, VALUE_PREFIX));
        TestCounters.add("logs cut", 1);
    }

    private static void assertStartsOrReportsCorruption(ServerConfig config, long offset, int minPuts) {
        ServerProcess server = SERVERS.launch(config);
        try {
            if (server.awaitReadyOrExit()) {
                int puts = checkPrefix(server, 0);
                assertTrue(puts >= minPuts, puts + " puts are left of " + minPuts + " before " + offset);
                assertWritable(server, puts);
            } else {
                assertEquals(1, server.awaitExit());
                String output = server.log().tail(50);
                assertTrue(
                        WalFile.LOCATION.matcher(output).find()
                                || SHORT_LOG.matcher(output).find(),
                        output);
            }
        } finally {
            server.close();
        }
    }

    /** Checks that a new write survives a restart and that no lost write comes back. */
    private static void assertWritable(ServerProcess server, int puts) {
        try (EtcdClient client = server.connect()) {
            long before = client.all(0).getHeader().getRevision();
            assertEquals(
                    before + 1, client.put("new", "after damage").getHeader().getRevision());
        }
        server.kill9();
        server.restart();
        assertEquals(puts, checkPrefix(server, 1));
    }

    /** Checks that the remaining puts are the first ones, with their original values; returns their number. */
    private static int checkPrefix(ServerProcess server, int others) {
        try (EtcdClient client = server.connect()) {
            Map<String, String> keyValues = new TreeMap<>();
            for (KeyValue keyValue : client.all(0).getKvsList()) {
                keyValues.put(
                        keyValue.getKey().toStringUtf8(), keyValue.getValue().toStringUtf8());
            }
            int puts = keyValues.size() - others;
            for (int i = 0; i < puts; i++) {
                assertEquals(VALUE_PREFIX + i, keyValues.get("k%03d".formatted(i)), "of " + keyValues);
            }
            return puts;
        }
    }

    private static Path segmentOf(ServerConfig config) {
        return config.walDir().resolve(wal.path().getFileName());
    }

    private static ServerConfig copy() {
        Path directory = SERVERS.newDirectory();
        List<String> args = new ArrayList<>(List.of("cp", "-a", "--sparse=always"));
        args.addAll(List.of(template.dataDir().toString(), directory.toString()));
        assertEquals(0, ExternalCommand.run(args, Map.of(), "").exitCode());
        return template.with(
                directory.resolve(template.dataDir().getFileName()), template.clientPort(), template.peerPort());
    }
}
