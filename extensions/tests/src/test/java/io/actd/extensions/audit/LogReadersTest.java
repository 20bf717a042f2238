package io.actd.extensions.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.io.Resources;
import io.actd.extensions.backup.tool.ContinuousBackup;
import io.actd.grpc.Json;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.grpc.client.TlsOptions;
import io.actd.node.Actd;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The records about clients that follow the Raft log. */
class LogReadersTest {
    private static final Requester BACKUP = new Requester("backup", null, null, null);

    private final List<String> summaries = new ArrayList<>();
    private long nanos;

    private final AuditSink sink = new AuditSink() {
        @Override
        public void write(byte[] line) {
            summaries.add(summary(Json.parse(new String(line, StandardCharsets.UTF_8))));
        }

        @Override
        public CompletableFuture<?> awaitCapacity() {
            return CompletableFuture.completedFuture(null);
        }
    };

    private final LogReaders readers = new LogReaders(sink, "m1", () -> nanos);

    private static String summary(JsonNode line) {
        var reader = line.get("reader");
        return "%s after %s calls, from %s to %s"
                .formatted(
                        reader.get("state").asText(),
                        reader.get("calls"),
                        reader.get("after_index"),
                        reader.get("last_index"));
    }

    private static ReadLogRequest after(long index) {
        return ReadLogRequest.newBuilder().setAfterIndex(index).build();
    }

    private boolean hasOwnLine(Object connection, Requester requester, long afterIndex, int entries) {
        var page = ReadLogResponse.newBuilder()
                .setAfterIndex(afterIndex)
                .addAllEntries(Collections.nCopies(entries, ReadLogResponse.Entry.getDefaultInstance()));
        return readers.add(connection, requester, after(afterIndex), page.build());
    }

    @Test
    void readerFallsSilent_itsEndSaysWhatItHasRead() {
        assertTrue(hasOwnLine("a", BACKUP, 10, 0));
        assertFalse(hasOwnLine("a", BACKUP, 10, 3));
        assertFalse(hasOwnLine("a", BACKUP, 13, 0));
        readers.endIdle(LogReaders.IDLE);
        assertEquals(List.of(), summaries);

        nanos += LogReaders.IDLE.toNanos();
        readers.endIdle(LogReaders.IDLE);
        assertEquals(List.of("end after 3 calls, from 10 to 13"), summaries);
        assertTrue(hasOwnLine("a", BACKUP, 13, 0));
    }

    @Test
    void anotherUserConnectionOrPosition_getsItsOwnLine() {
        hasOwnLine("a", BACKUP, 10, 0);
        assertTrue(hasOwnLine("b", BACKUP, 10, 0));
        assertTrue(hasOwnLine("a", new Requester("root", null, null, null), 10, 0));
        assertTrue(hasOwnLine("a", BACKUP, 2, 8));
        assertEquals(List.of("end after 1 calls, from 10 to 10"), summaries);
    }

    @Test
    void probe_isSummedUpOnlyForAReader() {
        assertTrue(readers.addProbe("a", BACKUP));
        hasOwnLine("a", BACKUP, 10, 0);
        assertFalse(readers.addProbe("a", BACKUP));
        assertTrue(readers.addProbe("b", BACKUP));
    }

    @Test
    void readerGoesOnForHalfAnHour_isRecordedEveryTenMinutes() {
        for (int second = 0; second <= 1800; second++) {
            nanos = Duration.ofSeconds(second).toNanos();
            hasOwnLine("a", BACKUP, 10, 0);
        }
        assertEquals(3, summaries.size());
        assertEquals("running after 1801 calls, from 10 to 10", summaries.getLast());
    }

    @Test
    void tooManyReaders_eachCallOfAFurtherOneGetsALine() {
        for (int connection = 0; connection < LogReaders.MAX_READERS; connection++) {
            hasOwnLine(connection, BACKUP, 10, 0);
        }
        assertTrue(hasOwnLine("further", BACKUP, 10, 0));
        assertTrue(hasOwnLine("further", BACKUP, 10, 0));
    }

    @Test
    void idlePollsOfAMember_leaveTheStartTheEndAndEachRejection(@TempDir Path dir) throws Exception {
        var audit = dir.resolve("audit.json");
        var flags = MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        flags.put("audit-log", audit.toString());
        flags.put("audit-log-kinds", "read");
        flags.put("bcrypt-cost", "4");
        flags.put(
                "root-password-file",
                Files.writeString(dir.resolve("password"), "secret").toString());
        var method = ExtensionGrpc.getReadLogMethod();
        try (var member = Actd.start(flags);
                var root = client(member, "root");
                var stranger = client(member, "")) {
            long index = root.call(method, after(0)).getAfterIndex();
            for (int i = 0; i < 50; i++) {
                index += root.call(method, after(index)).getEntriesCount();
            }
            for (int i = 0; i < 2; i++) assertThrows(RpcException.class, () -> stranger.call(method, after(1)));
        }
        var lines = Files.readAllLines(audit).stream().map(Json::parse).toList();
        assertEquals(
                List.of("m1 root OK", "m1  InvalidArgument", "m1  InvalidArgument", "m1 root 51"),
                lines.stream()
                        .map(line -> line.get("member").asText() + " "
                                + line.path("user").asText() + " "
                                + line.path("code").asText()
                                + line.at("/reader/calls").asText())
                        .toList());
    }

    @Test
    void idleBackup_hasItsPollsAndProbesSummedUp(@TempDir Path dir) throws Exception {
        var audit = dir.resolve("audit.json");
        var flags = MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        flags.put("audit-log", audit.toString());
        try (var member = Actd.start(flags);
                var backup = new ContinuousBackup(member.clientUrls().getFirst(), "", dir.resolve("backup"))) {
            var before = ranges(member);
            Polling.await("a probe", Duration.ofMinutes(1), Duration.ofMillis(200), () -> Optional.of(ranges(member))
                    .filter(now -> !now.equals(before)));
        }
        var lines = Files.readAllLines(audit).stream()
                .map(Json::parse)
                .filter(line -> line.get("rpc").asText().endsWith("/ReadLog"))
                .toList();
        assertEquals(2, lines.size(), lines::toString);
        assertTrue(lines.getLast().at("/reader/probes").asLong() > 0, lines::toString);
    }

    /** Returns the series that counts the member's successful Range calls. */
    private static List<String> ranges(Actd member) {
        var page = URI.create(member.clientUrls().getFirst() + "/metrics");
        try {
            return Resources.readLines(page.toURL(), StandardCharsets.UTF_8).stream()
                    .filter(line -> line.startsWith("grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Range\""))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static RpcClient client(Actd member, String user) {
        var endpoints = List.of(URI.create(member.clientUrls().getFirst()));
        var tls = new TlsOptions(null, null, null, false);
        var timeout = Duration.ofMinutes(1);
        return new RpcClient(new RpcClient.Settings(endpoints, tls, timeout, timeout, user, "secret", ""));
    }
}
