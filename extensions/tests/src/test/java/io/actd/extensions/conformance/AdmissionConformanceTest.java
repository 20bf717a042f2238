package io.actd.extensions.conformance;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Joiner;
import com.google.protobuf.ByteString;
import io.actd.extensions.audit.AuditKind;
import io.actd.extensions.conformance.Case.Transport;
import io.actd.extensions.conformance.Exchange.Reply;
import io.actd.extensions.conformance.Server.User;
import io.actd.extensions.doctor.ClusterStatus;
import io.actd.extensions.doctor.Diagnose;
import io.actd.extensions.doctor.StatusAuthenticate;
import io.actd.extensions.inspection.Decode;
import io.actd.extensions.inspection.LeaseList;
import io.actd.extensions.logout.Logout;
import io.actd.extensions.quota.QuotaList;
import io.actd.extensions.timetravel.RevisionAt;
import io.actd.extensions.timetravel.Undo;
import io.actd.persistence.backend.Bucket;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.RangeRequest;
import io.actd.requests.auth.Authenticate;
import io.actd.requests.cluster.StatusReport;
import io.actd.requests.lease.LeaseKeepAlive;
import io.actd.requests.lease.LeaseQuery;
import io.actd.requests.lock.Observe;
import io.actd.statemachine.alarm.AlarmList;
import io.actd.statemachine.auth.AuthQuery;
import io.actd.statemachine.cluster.MemberList;
import io.actd.statemachine.lease.LeaseGrant;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation.BlockedBy;
import io.actd.testkit.Rotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Permissions, the audit log, alarms, and what a rejected call leaves behind. */
class AdmissionConformanceTest {
    /** What succeeds without credentials. */
    private static final Set<Class<?>> FOR_ANYBODY =
            Set.of(Authenticate.class, StatusAuthenticate.class, Logout.class, AuthQuery.Status.class);

    /** What succeeds for a user without permissions, but must still reveal no secret. */
    private static final Set<Class<?>> FOR_ANY_USER = Set.of(
            StatusReport.class,
            ClusterStatus.class,
            MemberList.class,
            AlarmList.class,
            QuotaList.class,
            RevisionAt.class,
            Decode.class,
            Diagnose.class,
            LeaseList.class,
            LeaseQuery.TimeToLive.class,
            LeaseGrant.class);

    /** Each run admits every operation over gRPC. The other cases take this many turns. */
    private static final int TURNS = 4;

    private Server server;
    private Fixture fixture;

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        server = new Server(directory);
    }

    private void start(int valueBytes, Map<String, String> flags) throws Exception {
        fixture = new Fixture(server.start(flags), valueBytes);
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    @Test
    void everyMethodOfTheProtoFiles_hasAnOperationAndARoute() throws IOException {
        var declared = new ArrayList<String>();
        try (var files = Files.newDirectoryStream(Path.of("../../protocol/target/all-protos"), "*.proto")) {
            for (var file : files) {
                Pattern.compile("(?m)^\\s*rpc\\s+(\\w+)")
                        .matcher(Files.readString(file))
                        .results()
                        .forEach(rpc -> declared.add(rpc.group(1)));
            }
        }
        assertEquals(
                declared.stream().sorted().toList(),
                Case.METHODS.all().stream()
                        .map(method -> method.descriptor().getName())
                        .sorted()
                        .toList());
        var withoutRoute = Case.METHODS.all().stream()
                .filter(method -> !Case.METHODS.byJsonPath().containsValue(method));
        assertEquals(
                List.of("RangeStream"),
                withoutRoute.map(method -> method.descriptor().getName()).toList());
    }

    @Test
    @Tag("slow")
    void everyOperation_isAdmittedAsDeclared() throws Exception {
        start(Fixture.SMALL_BYTES, Map.of());
        checkAdmission(
                Case.representatives(fixture).stream()
                        .filter(each -> each.transport() != Transport.GATEWAY)
                        .toList(),
                true);
    }

    @Test
    @Tag("slow")
    void everyGatewayRoute_isAdmittedAsDeclared() throws Exception {
        start(Fixture.SMALL_BYTES, Map.of());
        var routes = Case.representatives(fixture).stream()
                .filter(each -> each.transport() == Transport.GATEWAY)
                .toList();
        checkAdmission(Rotation.everyNth(TURNS, routes), true);
    }

    // Vitastor parses each frame on its own. WebSocketExchange checks the frames.
    @Test
    void everyStreamWithLargeValues_sendsOneWebSocketFrameForEachMessage() throws Exception {
        start(100_000, Map.of());
        Case.checkAll(
                Case.representatives(fixture).stream()
                        .filter(each -> each.transport() == Transport.WEB_SOCKET)
                        .toList(),
                each -> {
                    var reply = each.request(fixture).send(server, User.ADMIN);
                    assertTrue(reply.succeeded(), reply::toString);
                });
    }

    // A queue rejects the call of a client that has gone. The end of the handshake must not count as that.
    @Test
    void concurrentWebSockets_waitForTheirTurn() throws Exception {
        start(100_000, Map.of());
        var observe = Case.representatives(fixture).stream()
                .filter(each -> each.transport() == Transport.WEB_SOCKET && each.operation() instanceof Observe)
                .findFirst()
                .orElseThrow()
                .request(fixture);
        Callable<Reply> send = () -> observe.send(server, User.ADMIN);
        assertTrue(send.call().succeeded()); // also fetches the token
        try (var clients = Executors.newFixedThreadPool(16)) {
            for (var future : clients.invokeAll(Collections.nCopies(100, send))) {
                var reply = future.get();
                assertTrue(reply.succeeded(), reply::toString);
            }
        }
    }

    @Test
    @Tag("slow")
    void everyOtherVariant_isAdmittedAsDeclared() throws Exception {
        start(Fixture.SMALL_BYTES, Map.of());
        var covered = Case.representatives(fixture).stream().map(Case::toString).collect(Collectors.toSet());
        var others = Case.all(fixture).stream()
                .filter(each -> !covered.contains(each.toString()))
                .toList();
        checkAdmission(Rotation.everyNth(TURNS, Case.sample(others)), false);
    }

    private void checkAdmission(List<Case> cases, boolean allValid) {
        var valid = new LinkedHashMap<Case, Outcome>();
        assertAll(
                () -> Case.checkAll(cases, each -> {
                    var outcome = allValid ? callWithinCost(each) : call(each, User.ADMIN, AlarmType.NONE);
                    // Only a running learner can be promoted, which DurabilityConformanceTest does.
                    // The commands of managed membership and of a standby fail after all checks of admission.
                    if (outcome.reply.succeeded()
                            || outcome.reply.failedWith(EtcdError.LEARNER_NOT_READY)
                            || outcome.reply.failedWith(EtcdError.NOT_A_STANDBY)
                            || outcome.reply.failedWith(EtcdError.MEMBERSHIP_NOT_MANAGED)) {
                        valid.put(each, outcome);
                    } else {
                        assertFalse(allValid, "must succeed for root, see Fixture.valueOf: " + outcome);
                    }
                }),
                () -> Case.checkAll(cases, each -> checkDenied(each, User.ANONYMOUS, valid.containsKey(each))),
                () -> Case.checkAll(cases, each -> checkDenied(each, User.STRANGER, valid.containsKey(each))),
                () -> Case.checkAll(valid.keySet(), each -> checkNoSpace(each, valid.get(each))),
                () -> Case.checkAll(valid.keySet(), each -> checkCorrupt(each, valid.get(each))),
                () -> checkAudit(cases, User.STRANGER, EnumSet.allOf(AuditKind.class)));
    }

    /**
     * @param grew whether the call has put a key or added a lease
     * @param putBytes the length of the keys and values that it has put
     */
    private record Outcome(Reply reply, Set<Bucket> changed, boolean grew, long putBytes) {}

    /**
     * Makes a valid call. The cost of a command must cover what it writes, or it would evade the space quota and the
     * heap limit.
     */
    private Outcome callWithinCost(Case each) throws Exception {
        if (!(each.operation() instanceof Command) || each.transport() != Transport.GRPC) {
            return call(each, User.ADMIN, AlarmType.NONE);
        }
        fixture.prepare(AlarmType.NONE);
        var cost = each.operation(fixture).cost(server.state());
        var outcome = call(each, User.ADMIN, AlarmType.NONE);
        if (outcome.grew) {
            assertTrue(
                    cost.spaceBytes() > outcome.putBytes && cost.heapBytes() > 0,
                    "cost() must include the space and the heap of what the command adds, but it is " + cost + " for "
                            + outcome);
        } else {
            assertFalse(
                    each.policy().blockedBy() == BlockedBy.ANY_ALARM
                            && AuditKind.of(each.policy().kind()) == AuditKind.WRITE,
                    "must put a key so that its cost can be checked, see Fixture.valueOf: " + outcome);
        }
        return outcome;
    }

    /** Makes a call, and checks what holds for every user and alarm. */
    private Outcome call(Case each, User user, AlarmType alarm) throws Exception {
        var before = fixture.prepare(alarm);
        var reply = each.request(fixture).send(server, user);
        var after = server.contents();
        var all = copyFromUtf8("\0");
        var newKeys = RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setMinModRevision(before.revision() + 1);
        long putBytes = after.revision() == before.revision()
                ? 0
                : server.kv().range(newKeys.build()).getKvsList().stream()
                        .mapToLong(put -> put.getKey().size() + put.getValue().size())
                        .sum();
        boolean grew = putBytes > 0 || after.leases() > before.leases();
        var outcome = new Outcome(reply, after.changedSince(before), grew, putBytes);
        if (!outcome.changed.isEmpty()) {
            assertTrue(reply.succeeded(), "a rejected call has left a trace: " + outcome);
            assertFalse(each.isReadOnly(), "is declared READ_ONLY: " + outcome);
            assertFalse(
                    Arrays.asList(null, AuditKind.READ, AuditKind.WATCH)
                            .contains(AuditKind.of(each.policy().kind())),
                    "is not audited as a change: " + outcome);
        }
        return outcome;
    }

    private void checkDenied(Case each, User user, boolean valid) throws Exception {
        var outcome = call(each, user, AlarmType.NONE);
        var type = each.operation().getClass();
        var message = user + " got " + outcome;
        assertFalse(outcome.reply.revealsSecret(), message);
        assertEquals(
                user == User.STRANGER && type == LeaseGrant.class ? Set.of(Bucket.LEASE) : Set.of(),
                outcome.changed,
                message);
        // No key protects a lease that does not exist.
        boolean forAnyUser = FOR_ANY_USER.contains(type)
                || (type == LeaseKeepAlive.class && each.variant().varies("ID"));
        if (FOR_ANYBODY.contains(type) || (user == User.STRANGER && forAnyUser)) return;
        assertFalse(outcome.reply.succeeded(), message);
        if (valid) {
            assertTrue(
                    outcome.reply.failedWith(EtcdError.PERMISSION_DENIED)
                            || outcome.reply.failedWith(EtcdError.USER_EMPTY),
                    message);
        }
    }

    private void checkNoSpace(Case each, Outcome usual) throws Exception {
        var outcome = call(each, User.ADMIN, AlarmType.NOSPACE);
        checkBlocked(
                usual.grew || each.policy().blockedBy() == BlockedBy.ANY_ALARM, EtcdError.NO_SPACE, outcome, usual);
    }

    private void checkCorrupt(Case each, Outcome usual) throws Exception {
        var outcome = call(each, User.ADMIN, AlarmType.CORRUPT);
        boolean writes = usual.changed.contains(Bucket.KEY) || usual.changed.contains(Bucket.LEASE);
        checkBlocked(writes || each.policy().blockedBy() != BlockedBy.NONE, EtcdError.CORRUPT, outcome, usual);
    }

    private static void checkBlocked(boolean blocked, EtcdError error, Outcome outcome, Outcome usual) {
        assertEquals(blocked, outcome.reply.failedWith(error), "blocked by " + error + ": " + outcome);
        if (!blocked) {
            assertEquals(usual.reply.succeeded(), outcome.reply.succeeded(), "during " + error + ": " + outcome);
        }
    }

    /**
     * A line does not name its kind. Each run records the kinds whose number has one bit set, so together they identify
     * it.
     */
    @ParameterizedTest
    @MethodSource("auditBits")
    @Tag("slow")
    void everyOperation_isAuditedOnlyWithItsKind(int bit) throws Exception {
        var kinds = EnumSet.allOf(AuditKind.class);
        kinds.removeIf(kind -> ((kind.ordinal() + 1) & bit) == 0);
        start(
                Fixture.SMALL_BYTES,
                Map.of("audit-log-kinds", Joiner.on(',').join(kinds).toLowerCase(Locale.ROOT)));
        checkAudit(Rotation.everyNth(TURNS, Case.sample(Case.representatives(fixture))), User.ADMIN, kinds);
    }

    static IntStream auditBits() {
        return IntStream.iterate(1, bit -> bit <= AuditKind.values().length, bit -> 2 * bit);
    }

    /** Stops the member, which completes its audit log. */
    private void checkAudit(List<Case> cases, User user, Set<AuditKind> kinds) throws Exception {
        var expected = new HashMap<Case, List<String>>();
        for (var each : cases) {
            // A plain read has no request ID, so a new prefix identifies it.
            boolean plainRead = each.transport() == Transport.PLAIN && each.isReadOnly();
            fixture.prepare(AlarmType.NONE);
            if (plainRead) fixture.renewKeys();
            var request = each.request(fixture).withId();
            request.send(server, user);
            expected.put(each, List.of(plainRead ? fixture.prefix() : request.id(), "/" + each.name() + "\""));
        }
        server.close();
        var lines = Files.readAllLines(server.auditLog()).stream()
                .filter(line -> line.contains("\"user\":\"" + user.login()))
                .toList();
        Case.checkAll(cases, each -> {
            assertNotEquals(null, AuditKind.of(each.policy().kind()), "the audit kind");
            assertEquals(
                    kinds.contains(AuditKind.of(each.policy().kind())),
                    lines.stream().anyMatch(line -> expected.get(each).stream().allMatch(line::contains)),
                    "audited with " + kinds);
        });
    }

    @Test
    @Tag("slow")
    void rejectedWriteNearTheSpaceQuota_raisesNoAlarm() throws Exception {
        int valueBytes = 200_000;
        start(valueBytes, Map.of());
        fixture.put(ByteString.EMPTY);
        long quota = server.start(Map.of()).logIn().status().getDbSize() + valueBytes / 2;
        server.start(Map.of("quota-backend-bytes", "" + quota)).logIn();
        var all = Case.representatives(fixture);
        var puts = all.stream()
                .filter(each -> !each.isReadOnly())
                .filter(each -> each.operation().request().getSerializedSize() > valueBytes)
                .toList();
        var undos =
                all.stream().filter(each -> each.operation() instanceof Undo).toList();
        var writes = Stream.concat(puts.stream(), undos.stream()).toList();
        var leased = puts.stream()
                .filter(each -> each.transport() != Transport.PLAIN && each.hasLease(fixture))
                .toList();

        checkRejected(writes, User.STRANGER, Map.of(), EtcdError.PERMISSION_DENIED);
        checkRejected(leased, User.ADMIN, Map.of("lease", 1L), EtcdError.LEASE_NOT_FOUND);
        checkRejected(undos, User.ADMIN, Map.of("unchanged_since", Long.MAX_VALUE), EtcdError.FUTURE_REVISION);
        checkRejected(undos, User.ADMIN, Map.of(), EtcdError.NO_SPACE);
        fixture.setQuota(fixture.prefix(), 1000);
        checkRejected(writes, User.ADMIN, Map.of(), EtcdError.QUOTA_EXCEEDED);

        fixture.setQuota(fixture.prefix(), 0);
        Case.checkAll(puts, each -> {
            assertTrue(each.request(fixture).send(server, User.ADMIN).failedWith(EtcdError.NO_SPACE), "does not fit");
            assertTrue(fixture.resetModes(), "a write that lacks only space raises the alarm");
        });
    }

    private void checkRejected(List<Case> cases, User user, Map<String, Object> fields, EtcdError error) {
        Case.checkAll(cases, each -> {
            fixture.resetModes();
            var before = server.contents();
            var reply = each.request(fixture, field -> fields.getOrDefault(field.getName(), fixture.valueOf(field)))
                    .send(server, user);
            assertEquals(Set.of(), server.contents().changedSince(before), "changes after " + reply);
            assertTrue(reply.failedWith(error), "expected " + error + ", got " + reply);
        });
    }
}
