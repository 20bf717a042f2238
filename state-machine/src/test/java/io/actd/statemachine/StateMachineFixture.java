package io.actd.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.CompactionResponse;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseRevokeResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.range.ResponseHeaders;
import io.actd.statemachine.range.ResponseReader;
import io.actd.statemachine.testkit.Operations;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** A state machine on an in-memory backend, with its log. */
public final class StateMachineFixture implements AutoCloseable {
    public static final long CLUSTER_ID = 9;
    public static final StateMachine.Options OPTIONS = StateMachine.Options.DEFAULTS;
    public static final ResponseHeaders HEADERS = revision -> ResponseHeader.newBuilder()
            .setClusterId(CLUSTER_ID)
            .setMemberId(7)
            .setRaftTerm(3)
            .setRevision(revision)
            .build();

    private final Environment environment =
            new Environment(Clock.system(), noDisk(), new SplittableRandom(1), new Failpoints());
    private final MemoryBackend backend = new MemoryBackend();
    private final StateMachine.Options options;
    private final List<Entry> log = new ArrayList<>();
    private final List<ApplyResult> results = new ArrayList<>();
    private StateMachine machine;
    private StateView state;

    public StateMachineFixture(StateExtension... extensions) {
        this(OPTIONS.with(List.of(extensions)));
    }

    public StateMachineFixture(StateMachine.Options options) {
        this.options = options;
        this.machine = open();
        this.state = machine.view();
    }

    /** A disk that fails on any use, because everything must be stored through the backend. */
    private static Disk noDisk() {
        return (Disk) Proxy.newProxyInstance(
                StateMachineFixture.class.getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("readInParallel")) {
                        return InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                    throw new AssertionError("the state machine used the disk: " + method);
                });
    }

    private StateMachine open() {
        return StateMachine.open(new BufferedBackend(backend, environment.failpoints()), environment, options, HEADERS);
    }

    public StateMachine writer() {
        return machine;
    }

    public StateView state() {
        return state;
    }

    /** Returns the bytes of all records that were read from the backend. */
    public long readBytes() {
        return backend.readBytes();
    }

    public List<ApplyResult> results() {
        return results;
    }

    /** Appends an entry to the log and applies it. */
    public ApplyResult apply(Entry.Type type, Payload payload) {
        var entry = new Entry(1, log.size() + 1, type, payload);
        log.add(entry);
        var applied = withKeyValues(machine.apply(entry));
        results.add(applied);
        return applied;
    }

    public ApplyResult apply(InternalRaftRequest.Builder command) {
        command.setHeader(RequestHeader.newBuilder().setID(log.size() + 100));
        return apply(Entry.Type.NORMAL, CommandPayload.of(command.build()));
    }

    /** Reads a deferred response in chunks of a few bytes, as the client's member does with a large one. */
    private static ApplyResult withKeyValues(ApplyResult applied) {
        if (applied.deferred() == null) return applied;
        var outcome = applied.outcome() == null
                ? null
                : Outcome.success(inChunks(
                        applied.deferred().open(MemoryBudgets.unlimited().reserve()), 20));
        return new ApplyResult(
                applied.requestId(),
                outcome,
                null,
                applied.events(),
                applied.leaseChanges(),
                applied.compacted(),
                applied.command());
    }

    /**
     * Reads and closes the reader. The chunks must be the canonical encoding of the response, with the announced
     * length.
     */
    public static Message inChunks(ResponseReader reader, long chunkBytes) {
        try (reader) {
            var whole = reader.readAll();
            long sizeBytes = reader.prepare();
            var chunks = ByteString.EMPTY;
            for (var next = reader.next(chunkBytes); next != null; next = reader.next(chunkBytes)) {
                var chunk = next.toByteArray();
                chunks = chunks.concat(ByteString.copyFrom(chunk));
            }
            var in = chunks.newCodedInput();
            in.setRecursionLimit(1000);
            var response = reader.skeleton().getParserForType().parseFrom(in);
            assertEquals(whole, response);
            assertEquals(sizeBytes, chunks.size());
            assertEquals(response.toByteString(), chunks);
            return response;
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    public ApplyResult change(byte[] confChange) {
        return apply(Entry.Type.CONF_CHANGE, Payload.of(confChange));
    }

    public PutResponse put(PutRequest.Builder put) {
        return ok(PutResponse.class, apply(command().setPut(put)));
    }

    public PutResponse put(String key, String value) {
        return put(TestRequests.put(key, value));
    }

    public DeleteRangeResponse delete(DeleteRangeRequest.Builder delete) {
        return ok(DeleteRangeResponse.class, apply(command().setDeleteRange(delete)));
    }

    public TxnResponse txn(TxnRequest.Builder txn) {
        return ok(TxnResponse.class, apply(command().setTxn(txn)));
    }

    public CompactionResponse compact(long revision) {
        return ok(
                CompactionResponse.class,
                apply(command().setCompaction(CompactionRequest.newBuilder().setRevision(revision))));
    }

    public LeaseGrantResponse grant(long leaseId, long ttlSeconds) {
        return ok(LeaseGrantResponse.class, apply(grantCommand(leaseId, ttlSeconds)));
    }

    public LeaseRevokeResponse revoke(long leaseId) {
        return ok(LeaseRevokeResponse.class, apply(revokeCommand(leaseId)));
    }

    public AlarmResponse alarm(AlarmRequest.Builder alarm) {
        return ok(AlarmResponse.class, apply(command().setAlarm(alarm)));
    }

    public static List<ByteString> keysOf(LeaseTable leases, long leaseId) {
        var keys = new ArrayList<ByteString>();
        leases.keysOf(leaseId).forEach(keys::add);
        return keys;
    }

    public static InternalRaftRequest.Builder command() {
        return InternalRaftRequest.newBuilder();
    }

    public static InternalRaftRequest.Builder grantCommand(long leaseId, long ttlSeconds) {
        return command()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(ttlSeconds));
    }

    public static InternalRaftRequest.Builder revokeCommand(long leaseId) {
        return command().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(leaseId));
    }

    public RangeResponse range(RangeRequest.Builder range) {
        return ok(RangeResponse.class, Operations.read(state, new Range(range.build())));
    }

    public static <M extends Message> M ok(Class<M> type, ApplyResult applied) {
        return ok(type, outcome(applied));
    }

    public static <M extends Message> M ok(Class<M> type, Outcome outcome) {
        return assertInstanceOf(
                type, assertInstanceOf(Outcome.Success.class, outcome).response());
    }

    public static EtcdError errorOf(ApplyResult applied) {
        return errorOf(outcome(applied));
    }

    public static EtcdError errorOf(Outcome outcome) {
        return assertInstanceOf(Outcome.Failure.class, outcome).error();
    }

    private static Outcome outcome(ApplyResult applied) {
        return assertInstanceOf(Outcome.class, applied.outcome());
    }

    public void flush() {
        machine.flush();
    }

    /** Runs the physical part of accepted compactions, as the applier would after a flush. */
    public void removeCompacted() {
        flush();
        for (var run = state.store().compactor().nextRunnable();
                run != null;
                run = state.store().compactor().nextRunnable()) {
            while (run.step(3)) {}
        }
    }

    /** Loses the unflushed state, reopens, and replays the rest of the log. Returns the results of the replay. */
    public List<ApplyResult> crash() {
        backend.crash();
        machine = open();
        state = machine.view();
        var repeated = new ArrayList<ApplyResult>();
        for (Entry entry : log.subList((int) state.appliedIndex(), log.size())) {
            // Entries come back from the log as bytes.
            repeated.add(withKeyValues(machine.apply(new Entry(
                    entry.term(),
                    entry.index(),
                    entry.type(),
                    Payload.of(entry.payload().bytes())))));
        }
        return repeated;
    }

    /** Closes and opens again. */
    public void reopen() {
        machine.flush();
        machine.close();
        backend.reopen();
        machine = open();
        state = machine.view();
    }

    @Override
    public void close() {
        machine.close();
    }
}
