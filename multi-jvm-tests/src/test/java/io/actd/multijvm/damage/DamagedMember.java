package io.actd.multijvm.damage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ServerProcess;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.SnapshotRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.MatchResult;

/** Observes what one damaged file does to a member. Wrong data fails the test at once, whatever the outcome. */
final class DamagedMember {
    enum Outcome {
        UNAFFECTED,
        RECORDS_REPAIRED,
        STORE_REPLACED,
        MEMBER_REPLACED,
        /** The reads of large values fail if they need a damaged record. */
        VALUES_LOST,
        /** The reads that need a damaged table fail. */
        READS_FAIL,
        REFUSES_TO_START
    }

    private final ServerProcess process;
    private final Model model;
    private final boolean alone;
    private final long id;
    private final List<String> log = new ArrayList<>();
    private int seenLines;
    private Outcome outcome = Outcome.UNAFFECTED;

    /** A member that is not alone must be running. */
    DamagedMember(ServerProcess process, Model model, boolean alone) {
        this.process = process;
        this.model = model;
        this.alone = alone;
        this.id = alone ? 0 : process.id();
        this.seenLines = process.log().all().size();
    }

    /**
     * Starts the member. Returns false if it refuses, in which case it must name the remedy and keep the records for
     * it.
     */
    boolean start() {
        var before = storedMarkers();
        readLog();
        seenLines = 0;
        process.relaunch();
        if (process.awaitReadyOrExit()) return true;
        var output = process.log().tail(5);
        assertEquals(1, process.awaitExit(), output);
        assertTrue(alone && output.contains("actdutl salvage"), output);
        before.removeAll(storedMarkers());
        assertEquals(Set.of(), before, "the records that the refused start has deleted");
        outcome = Outcome.REFUSES_TO_START;
        return false;
    }

    private Set<String> storedMarkers() {
        var markers = new TreeSet<String>();
        for (var kind : List.of(FileKind.BLOB, FileKind.MAIN_TABLE, FileKind.REVISIONS_TABLE)) {
            for (var file : kind.list(process.config().dataDir())) {
                Model.MARKER
                        .matcher(FileKind.read(file))
                        .results()
                        .map(MatchResult::group)
                        .forEach(markers::add);
            }
        }
        return markers;
    }

    /** Stops the member, unless it has exited. No signal may have ended it. */
    void stop() {
        if (process.isAlive()) ProcessHandle.of(process.pid()).ifPresent(ProcessHandle::destroy);
        assertTrue(process.awaitExit() <= 1, () -> process.log().tail(10));
    }

    /**
     * Compares all data with the model, before and after the engine has compacted its files. Does nothing once the
     * member has exited.
     */
    void compareAroundCompaction() {
        try (var client = process.connect()) {
            compare(client);
            try {
                client.delete("absent"); // an entry for the WAL and the store
                client.call(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
            } catch (StatusRuntimeException e) {
                // The engine may refuse to work on damaged files. What matters is what the member serves afterwards.
            }
            succeeds(client, DamagedMember::readWholeStore);
            compare(client);
        }
    }

    /** A snapshot comes from the files, whereas a Range finds recent values in a cache. */
    private static void readWholeStore(EtcdClient client) {
        MaintenanceGrpc.newBlockingStub(client.channel())
                .withDeadlineAfter(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .snapshot(SnapshotRequest.getDefaultInstance())
                .forEachRemaining(chunk -> {});
    }

    private void compare(EtcdClient client) {
        if (!succeeds(client, model::assertAllKeys)) {
            for (var key : model.keys()) {
                boolean served = succeeds(client, same -> model.assertKey(same, key));
                assertTrue(served || outcome != Outcome.VALUES_LOST || key.startsWith("large"), key);
            }
        }
        succeeds(client, model::assertLeasesAndUsers);
    }

    /**
     * Repeats a read while the member is unavailable. Returns false if it has exited, or if it is alone and reports
     * damage.
     */
    private boolean succeeds(EtcdClient client, Consumer<EtcdClient> read) {
        return Await.pollSlowly(process + " responds", () -> {
            if (!process.isAlive()) return Optional.of(false);
            try {
                read.accept(client);
                return Optional.of(true);
            } catch (StatusRuntimeException e) {
                var status = e.getStatus();
                if (alone && status.getCode() == Status.Code.DATA_LOSS) {
                    outcome = Outcome.VALUES_LOST;
                } else if (alone && EtcdError.STORE_CORRUPT.text().equals(status.getDescription())) {
                    outcome = Outcome.READS_FAIL;
                } else if (status.getCode() == Status.Code.UNAVAILABLE) {
                    return Optional.empty();
                } else {
                    throw e;
                }
                return Optional.of(false);
            }
        });
    }

    Outcome outcome() {
        readLog();
        assertFalse(hasLogged("rebuilding it from the WAL"), "the WAL has no snapshot record, which hides the repairs");
        assertTrue(process.isAlive() || outcome == Outcome.REFUSES_TO_START, () -> process.log()
                .tail(10));
        if (alone) return outcome;
        if (process.id() != id) return Outcome.MEMBER_REPLACED;
        if (hasLogged("local store is corrupt")) return Outcome.STORE_REPLACED;
        return hasLogged("found damaged records") ? Outcome.RECORDS_REPAIRED : Outcome.UNAFFECTED;
    }

    private void readLog() {
        var lines = process.log().all();
        log.addAll(lines.subList(seenLines, lines.size()));
        seenLines = lines.size();
    }

    private boolean hasLogged(String text) {
        return log.stream().anyMatch(line -> line.contains(text));
    }
}
