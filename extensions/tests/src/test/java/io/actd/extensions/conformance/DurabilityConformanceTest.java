package io.actd.extensions.conformance;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdutl.Actdutl;
import io.actd.extensions.Extensions;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.backup.tool.ContinuousBackup;
import io.actd.extensions.conformance.Case.Transport;
import io.actd.extensions.conformance.Server.User;
import io.actd.extensions.requestid.RequestIdExtension;
import io.actd.persistence.backend.Bucket;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.operation.Operation.Idempotence;
import io.actd.statemachine.operation.Query;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * The effect of every write survives a restart, a snapshot transfer and both kinds of restore, and so does its request
 * ID.
 */
@Tag("slow")
class DurabilityConformanceTest {
    /**
     * Their effects are not in the store, the fixture's state already has them, or they need a managed cluster or a
     * standby.
     */
    private static final Set<String> WITHOUT_EFFECT = Set.of(
            "Authenticate",
            "Logout",
            "LeaseKeepAlive",
            "MoveLeader",
            "TransferLeadership",
            "AuthEnable",
            "MemberPromote",
            "MembershipSet",
            "MemberDrain",
            "StandbyChange");

    @TempDir
    Path directory;

    private Server server;
    private Fixture fixture;

    /** Requests that must get the same response from every copy of the state, and change nothing. */
    private final Map<Request, String> repeatable = new LinkedHashMap<>();

    @BeforeEach
    void start() throws Exception {
        server = new Server(directory.resolve("original"));
        fixture = new Fixture(server.start(Map.of()), Fixture.SMALL_BYTES);
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    @Test
    void everyWrite_survivesEveryRecovery() throws Throwable {
        // Deduplicated writes come last, because a compaction discards the previous values in their responses.
        var writes = Stream.concat(
                        Case.representatives(fixture).stream(),
                        Case.all(fixture).stream().filter(each -> each.variant().varies("prev_kv")))
                .filter(each -> !each.isReadOnly())
                .sorted(Comparator.comparing(each -> each.policy().idempotence() == Idempotence.DEDUPLICATED))
                .toList();
        var withoutEffect = writes.stream().map(Case::name).collect(Collectors.toCollection(HashSet::new));
        var modes = new ArrayList<Case>();
        checkRecoveries(directory.resolve("writes"), () -> {
            Case.checkAll(writes, each -> {
                if (write(each)) withoutEffect.remove(each.name());
                if (fixture.resetModes() && each.transport() == Transport.GRPC) modes.add(each);
            });
            assertEquals(WITHOUT_EFFECT, withoutEffect);
            fixture.prepare(AlarmType.NONE);
        });

        // These had to be reverted for the other writes.
        repeatable.clear();
        server.start(Map.of()).logIn();
        checkRecoveries(
                directory.resolve("modes"),
                () -> Case.checkAll(
                        modes,
                        each -> assertTrue(
                                each.request(fixture).send(server, User.ADMIN).succeeded())));
    }

    /** Makes a write, repeats it if it is deduplicated, and returns whether it had an effect. */
    private boolean write(Case each) throws Exception {
        var before = fixture.prepare(AlarmType.NONE);
        var request = each.request(fixture).withId();
        var reply = request.send(server, User.ADMIN);
        if (each.policy().idempotence() == Idempotence.DEDUPLICATED) {
            assertTrue(reply.succeeded(), reply::toString);
            repeatable.put(request, reply.content());
            checkRepetition(server, request);
        }
        return server.contents().changedSince(before).stream().anyMatch(bucket -> bucket != RequestIdExtension.BUCKET);
    }

    private void checkRepetition(Server member, Request request) throws Exception {
        var before = member.contents();
        assertEquals(repeatable.get(request), request.send(member, User.ADMIN).content(), request.source()::toString);
        assertEquals(Set.of(), member.contents().changedSince(before), request.source()::toString);
    }

    private void checkRecoveries(Path copies, Executable writes) throws Throwable {
        var backup = new ContinuousBackup(
                server.clientUrl(),
                Server.PASSWORD,
                Files.createDirectories(copies).resolve("backup"));
        try (backup) {
            writes.execute();
            backup.awaitSaved();
        }
        // Queries show that a member has also loaded the records. Members and write rates differ between the copies.
        for (var each : Case.representatives(fixture)) {
            if (!(each.operation() instanceof Query)
                    || Set.of("MemberList", "Usage").contains(each.name())) {
                continue;
            }
            var request = each.request(fixture);
            repeatable.put(request, request.send(server, User.ADMIN).content());
        }
        var expected = server.contents();
        assertAll(
                () -> checkRestore(
                        copies.resolve("from-backup"),
                        expected,
                        copy -> backup.restore(copy.dataDir(), copy.peerUrl(), "--bump-revision=0")),
                () -> checkRestore(copies.resolve("from-snapshot"), expected, this::restoreSnapshot),
                () -> {
                    // From now on, the log is too short for a new member.
                    server.start(Map.of("snapshot-count", "1", "snapshot-catchup-entries", "1"))
                            .logIn();
                    checkCopy("restart", server, server.contents().changedSince(expected));
                },
                () -> checkTransfer(copies.resolve("joined")));
    }

    private void checkCopy(String recovery, Server copy, Set<Bucket> differences) {
        assertEquals(Set.of(), differences, recovery);
        assertAll(recovery, repeatable.keySet().stream().map(request -> () -> checkRepetition(copy, request)));
    }

    private void checkRestore(Path path, Contents expected, ThrowingConsumer<Server> restore) throws Throwable {
        try (var copy = new Server(path)) {
            restore.accept(copy);
            var differences = copy.start(Map.of()).logIn().contents().changedSince(expected);
            for (var named : NamedBucket.all(Extensions.state())) {
                if (named.content() != NamedBucket.Content.DATA) differences.remove(named.bucket());
            }
            checkCopy(directory.relativize(path).toString(), copy, differences);
        }
    }

    private void restoreSnapshot(Server copy) throws IOException {
        String[] args = {
            "snapshot",
            "restore",
            server.saveSnapshot().toString(),
            "--bump-revision=0",
            "--data-dir=" + copy.dataDir(),
            "--initial-cluster=default=" + copy.peerUrl(),
            "--initial-advertise-peer-urls=" + copy.peerUrl()
        };
        assertEquals(0, CommandRunner.run(new CommandLine(new Actdutl()), args));
    }

    private void checkTransfer(Path path) throws Exception {
        try (var copy = new Server(path)) {
            var added = server.cluster()
                    .memberAdd(MemberAddRequest.newBuilder()
                            .setIsLearner(true)
                            .addPeerURLs(copy.peerUrl())
                            .build());
            long id = added.getMember().getID();
            var cluster = added.getMembersList().stream()
                    .map(member -> (member.getName().isEmpty() ? Long.toHexString(member.getID()) : member.getName())
                            + "=" + member.getPeerURLs(0))
                    .collect(Collectors.joining(","));
            server.saveSnapshot(); // flushes the store, after which the log is compacted
            copy.start(Map.of(
                    "name", Long.toHexString(id), "initial-cluster", cluster, "initial-cluster-state", "existing"));
            Fixture.retry(() -> server.cluster()
                    .memberPromote(MemberPromoteRequest.newBuilder().setID(id).build()));
            Fixture.retry(copy::logIn);
            assertTrue(
                    copy.metric("etcd_network_snapshot_receive_success").values().stream()
                            .anyMatch(count -> count > 0),
                    "has received a snapshot");
            checkCopy("snapshot transfer", copy, copy.contents().changedSince(server.contents()));
            server.cluster()
                    .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
        }
    }
}
