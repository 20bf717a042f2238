package io.actd.fuzzing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.extensions.quota.QuotaList;
import io.actd.node.flag.FlagValues;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.Outcome;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.RequestException;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AuthRoleGetRequest;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.raft.Payload;
import io.actd.requests.Caller;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.alarm.AlarmList;
import io.actd.statemachine.auth.AuthChecks;
import io.actd.statemachine.auth.AuthQuery;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.testkit.Operations;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decodes, validates and authorizes requests, and runs the commands and queries among them on a new
 * {@link SampleState}. An input is a few requests, each with a byte for the method, a byte of flags, the message and
 * {@link #END}.
 */
public abstract class RequestFuzzTarget extends FuzzTarget {
    protected static final RequestLimits LIMITS = new RequestLimits(1 << 16, 128, 0);

    private static final List<RpcMethod<?>> METHODS =
            FlagValues.defaultMethods().all();
    private static final String END = "~~";
    private static final int MAX_REQUESTS = 8;
    private static final int WITH_TTL = 1;
    private static final int SEQUENTIAL = 2;
    private static final int WITH_ID = 4;
    private static final int AS_TENANT = 8;

    protected abstract byte[] encode(Message request) throws IOException;

    /** Throws {@link RpcException} if the bytes are malformed. */
    protected abstract <Q extends Message> Q decode(RpcMethod<Q> method, byte[] bytes) throws IOException;

    protected void checkResponse(Message response) throws IOException {}

    @Override
    protected int slowMutations() {
        return 1000;
    }

    @Override
    protected List<byte[]> seeds() throws IOException {
        var seeds = new ArrayList<byte[]>();
        for (var method : METHODS) {
            var message = text(encode(MessageGenerator.generate(method.prototype())));
            seeds.add(bytes((char) seeds.size() + "\0" + message + END));
        }
        return seeds;
    }

    @Override
    protected boolean accepts(byte[] input) throws IOException {
        var requests = new ArrayList<Request>();
        for (var part : text(input).split(END, MAX_REQUESTS)) {
            if (part.length() < 2) continue;
            try {
                requests.add(request(
                        METHODS.get(part.charAt(0) % METHODS.size()), part.charAt(1), bytes(part.substring(2))));
            } catch (RpcException malformed) {
                return false;
            }
        }
        var backend = new MemoryBackend();
        var state = SampleState.create(backend);
        for (var request : requests) {
            if (execute(request, state) instanceof Outcome.Success(var response)) checkResponse(response);
        }
        var before = contents(state);
        SampleState.flush(state);
        state.close();
        backend.reopen();
        assertEquals(before, contents(SampleState.open(backend)), "after a restart");
        return true;
    }

    private record Request(Operation operation, int flags) {}

    private <Q extends Message> Request request(RpcMethod<Q> method, int flags, byte[] bytes) throws IOException {
        var metadata =
                new PutMetadata((flags & WITH_TTL) == 0 ? null : "60", (flags & SEQUENTIAL) == 0 ? null : "true");
        var member = Caller.MEMBER;
        var caller = new Caller(
                member.origin(),
                member.credentials(),
                member.type(),
                false,
                null,
                null,
                null,
                member.deadlineNanos(),
                metadata);
        return new Request(method.operation().apply(decode(method, bytes), caller), flags);
    }

    /** Returns null if the operation is rejected before the log, or needs actors. */
    private static Outcome execute(Request request, StateMachine state) {
        var operation = request.operation;
        var policy = operation.policy();
        var user = (request.flags & AS_TENANT) == 0
                ? AuthInfo.MEMBER
                : new AuthInfo("a", state.view().auth().revision());
        var caller = new AuthChecks(
                state.view().auth(),
                () -> user,
                state.view().leases(),
                state.view().members(),
                AuthChecks.Mode.FULL);
        try {
            operation.validate(LIMITS);
            if (state.view().auth().enabled()) {
                operation.authorize(caller, state.view().current());
            }
            operation.cost(state.view().current());
            if (operation instanceof Operation.Delegating variant
                    && !(operation instanceof Query)
                    && policy.idempotence() != Operation.Idempotence.READ_ONLY) {
                operation = variant.delegate();
            }
            if (operation instanceof Query query) {
                var result = query.read(state.view().current(), caller);
                return Outcome.success(
                        result.deferred() == null
                                ? result.response()
                                : result.deferred().readAll());
            }
        } catch (RequestException | RpcException rejected) {
            return null;
        }
        boolean withId = (request.flags & WITH_ID) != 0 && policy.idempotence() == Operation.Idempotence.DEDUPLICATED;
        return operation instanceof Command command ? apply(command, user, withId, state) : null;
    }

    /** Catches nothing, because any exception would stop every member. */
    private static Outcome apply(Command command, AuthInfo user, boolean withId, StateMachine state) {
        long index = state.view().appliedIndex() + 1;
        var entry = InternalRaftRequest.newBuilder().setUnixMillis(SampleState.MILLIS + 1000 * index);
        entry.getHeaderBuilder().setID(index).setUsername(user.user()).setAuthRevision(user.authRevision());
        command.withLease(() -> index, state.view().options().minLeaseTtlSeconds())
                .encode(entry);
        state.view().proposals().prepare(entry, command, withId ? RequestId.parse(SampleState.MILLIS + "-a") : null);
        var before = contents(state);
        var result = SampleState.apply(state, Payload.of(entry.build().toByteArray()));
        if (result.outcome() instanceof Outcome.Failure) {
            assertEquals(before, contents(state), "after a rejected command");
        }
        return result.deferred() == null
                ? result.outcome()
                : Outcome.success(result.deferred().readAll());
    }

    private static List<Outcome> contents(StateMachine state) {
        var zero = ByteString.copyFrom(new byte[1]);
        return Stream.<Query>of(
                        new Range(RangeRequest.newBuilder()
                                .setKey(zero)
                                .setRangeEnd(zero)
                                .build()),
                        new QuotaList(QuotaListRequest.getDefaultInstance()),
                        new AlarmList(AlarmRequest.getDefaultInstance()),
                        new AuthQuery.Status(AuthStatusRequest.getDefaultInstance()),
                        new AuthQuery.UserList(AuthUserListRequest.getDefaultInstance()),
                        new AuthQuery.RoleGet(
                                AuthRoleGetRequest.newBuilder().setRole("a").build()))
                .map(query -> Operations.read(state.view(), query))
                .toList();
    }
}
