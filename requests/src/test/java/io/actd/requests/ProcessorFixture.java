package io.actd.requests;

import static io.actd.actors.cluster.TestCluster.await;
import static io.actd.actors.cluster.TestMember.awaitResult;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.actors.Member;
import io.actd.actors.api.LogMemory;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.cluster.TestCluster;
import io.actd.actors.dispatch.EventLoop;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfigBuilder;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.MemberExtensions;
import io.actd.actors.member.MemberReports;
import io.actd.actors.member.StorageSettings;
import io.actd.actors.peer.InMemoryNetwork;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.PausableClock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.UserAddOptions;
import io.actd.protocol.peer.PeerProto.Health;
import io.actd.requests.scheduler.Client;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.Requester;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.kv.DeleteRange;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Operation.Priority;
import io.actd.statemachine.operation.Operation.RequestLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * A {@link RequestProcessor} on a real single member, without a transport. Time stands still unless the test advances
 * it. After each test, every call must have ended exactly once, and have released its memory and its permit.
 */
abstract class ProcessorFixture {
    static final int MAX_REQUEST_BYTES = 256 << 10;
    static final int STATE_BYTES = 100_000;

    /** With {@link #PROPOSALS_BYTES}, the log admits one command of this size at a time, so a lost permit shows. */
    static final int LARGE_BYTES = 100_000;

    private static final int PROPOSALS_BYTES = 1 << 20;

    final MemoryBudgets memory = MemoryBudgets.ofHeap(256 << 20)
            .withLimit(LogMemory.PROPOSALS, PROPOSALS_BYTES)
            .withLimit(Budget.STATE, STATE_BYTES);
    final PausableClock memberClock = new PausableClock();

    /** The calls that the listener has seen. */
    final List<CallContext> begun = new CopyOnWriteArrayList<>();

    /** The listener's decision, as in {@link CallListener#admit}. */
    volatile Function<CallContext, CompletionStage<?>> admission = call -> null;

    /** The member's {@code --nospace-exempt-prefixes}. */
    List<String> exemptPrefixes = List.of();

    /** Verifies the tokens of an outside issuer; null for none. */
    ExternalTokens externalTokens;

    MemberApi member;
    RequestProcessor processor;

    @TempDir
    private Path dir;

    private final List<CallContext> ended = new CopyOnWriteArrayList<>();
    private final AtomicLong clientNanos = new AtomicLong();
    private final Failpoints failpoints = new Failpoints();
    private final CompletableFuture<Void> walReached = new CompletableFuture<>();
    private final CompletableFuture<Void> walResumed = new CompletableFuture<>();
    private ActorSystem<Member.Command> system;

    /** What a transport knows about a call. A test assigns the fields that it needs. */
    final class Request {
        Message.Builder message;
        String token;
        String apiVersion;
        PutMetadata putMetadata = PutMetadata.NONE;
        Executor eventLoop;
        Function<ResponseBody, Message> encoder = body -> body.toSmall(Message.class);
        private final CompletableFuture<Done> cancelled = new CompletableFuture<>();
        private final CompletableFuture<Done> closed = new CompletableFuture<>();

        Request(Message.Builder message) {
            this.message = message;
        }

        /** Returns a caller whose deadline comes with the next {@link #passDeadlines}. */
        Caller caller() {
            return caller(Duration.ofHours(1));
        }

        Caller caller(Duration timeout) {
            var lifetime = new Caller.Lifetime(cancelled, closed, closed, type -> {});
            return new Caller(
                    new Caller.Origin(
                            null,
                            processor.memory().forConnection(),
                            lifetime,
                            eventLoop == null ? null : new EventLoop(eventLoop, () -> false)),
                    new Caller.Credentials.Presented(token),
                    ClientType.OTHER,
                    /* requireLeader= */ false,
                    apiVersion,
                    /* traceParent= */ null,
                    /* requestId= */ null,
                    clientNanos.get() + timeout.toNanos(),
                    putMetadata);
        }

        /** Calls the first method that takes this type of message. */
        @SuppressWarnings("unchecked")
        CompletableFuture<Message> send() {
            var method = RpcMethods.with(List.of()).all().stream()
                    .filter(each -> each.prototype().equals(message.getDefaultInstanceForType()))
                    .findFirst()
                    .orElseThrow();
            return processor.serve((RpcMethod<Message>) method, message.build(), caller(), encoder);
        }

        /** Does what the end of the input does in HTTP/1. */
        void halfClose() {
            cancelled.complete(Done.getInstance());
        }

        void cancel() {
            halfClose();
            closed.complete(Done.getInstance());
        }
    }

    void start() {
        start(config -> {});
    }

    void start(Consumer<MemberConfigBuilder> changes) {
        var self =
                io.actd.protocol.api.Member.newBuilder().setID(1).setName("m1").addPeerURLs(TestCluster.urlOf(1));
        var config = new MemberConfigBuilder(self.build(), 0xc1, dir).heartbeat(Duration.ofMillis(20));
        changes.accept(config);
        var environment = new Environment(new TwoClocks(), new SystemDisk(), new Random(1), failpoints, memory);
        var dependencies = new MemberDependencies(
                environment, StorageSettings.DEFAULT, new InMemoryNetwork(), MemberMetrics.NONE, MemberExtensions.NONE);
        var reports = new MemberReports();
        system = ActorSystem.create(Member.create(config.build(), dependencies, null, reports), "actd");
        member = awaitResult(reports.ready);
        await(
                "the cluster version",
                () -> member.state().members().version() != null && member.pendingProposals() == 0);
        await("the first measurement of the space", () -> ownReport().hasExemptLimitBytes());
        memberClock.setPaused(true);
        var settings = new RequestSettings(
                ServerVersion.ETCD,
                Duration.ofSeconds(1),
                new RequestLimits(MAX_REQUEST_BYTES, 128, 0),
                /* learnerReads= */ false,
                new AuthConfig(new UnsignedTokens(), /* clientCertAuth= */ false, 4),
                exemptPrefixes);
        processor = new RequestProcessor(
                system,
                member,
                settings,
                /* passwords= */ null,
                new RequestMetrics() {},
                List.of(new Listener()),
                externalTokens);
    }

    Health ownReport() {
        return member.connections().healthOf(member.memberId()).measured();
    }

    @AfterEach
    void checkAndStop() {
        try {
            resumeWal();
            await("all calls end", () -> ended.containsAll(begun));
            await("the memory of requests is free", () -> usedBytes(Budget.REQUESTS) == 0);
            await("the memory of responses is free", () -> usedBytes(Budget.REPLIES) == 0);
            fillLog();
            assertEquals(begun.size(), ended.size());
        } finally {
            memberClock.setPaused(false);
            system.tell(new Member.Stop());
            awaitResult(system.getWhenTerminated().toCompletableFuture());
        }
    }

    CompletableFuture<Message> send(Message.Builder message) {
        return new Request(message).send();
    }

    Message call(Message.Builder message) {
        return awaitResult(send(message));
    }

    /** Enables authentication. The user and the role {@code writer} may write the key {@code k}. */
    void enableAuth() {
        for (var name : List.of("root", "writer")) {
            call(AuthUserAddRequest.newBuilder()
                    .setName(name)
                    .setOptions(UserAddOptions.newBuilder().setNoPassword(true)));
            call(AuthRoleAddRequest.newBuilder().setName(name));
            call(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name));
        }
        var permission =
                Permission.newBuilder().setPermType(Permission.Type.WRITE).setKey(bytes("k"));
        call(AuthRoleGrantPermissionRequest.newBuilder().setName("writer").setPerm(permission));
        call(AuthEnableRequest.newBuilder());
    }

    /** Takes the only permit for large commands, and returns the action that releases it. */
    Runnable fillLog() {
        var requester = Requester.of(new Flow(Priority.NORMAL, Client.MEMBER, this));
        var permit = awaitResult(processor.scheduler().log().admit(requester, LARGE_BYTES, false));
        return () -> permit.release(false, 0);
    }

    /** Uses up the memory for requests, including its reserves, until the result is closed. */
    MemoryBudgets.Reservation fillMemory() {
        var all = memory.of(Budget.REQUESTS).reserve();
        all.resize(2 * all.limitBytes());
        return all;
    }

    /** Keeps all further commands from being committed until {@link #resumeWal}. */
    void pauseWal() {
        failpoints.arm("wal-before-write", name -> {
            walReached.complete(null);
            walResumed.join();
        });
    }

    /** Waits until an entry has reached the paused WAL. */
    void awaitAppended() {
        awaitResult(walReached);
    }

    void resumeWal() {
        walResumed.complete(null);
    }

    void awaitProposals(int count) {
        await(count + " proposals", () -> member.pendingProposals() == count);
    }

    void passDeadlines() {
        clientNanos.addAndGet(Duration.ofHours(2).toNanos());
    }

    long usedBytes(Budget budget) {
        return memory.of(budget).usedBytes();
    }

    /** Returns how often keys have been changed, after all commands that are proposed by now. */
    long writes() {
        var absent = DeleteRangeRequest.newBuilder().setKey(bytes("absent")).build();
        return awaitResult(processor.call(new DeleteRange(absent), 0, DeleteRangeResponse.class))
                        .getHeader()
                        .getRevision()
                - 1;
    }

    /** Returns a put of {@link #LARGE_BYTES}. */
    static PutRequest.Builder put(String key) {
        return put(key, LARGE_BYTES);
    }

    static PutRequest.Builder put(String key, int valueBytes) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(ByteString.copyFrom(new byte[valueBytes]));
    }

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    static GrpcStatus failureOf(CompletableFuture<?> response) {
        var failure = assertThrows(CompletionException.class, () -> awaitResult(response));
        return assertInstanceOf(RpcException.class, failure.getCause()).status();
    }

    static void assertFails(EtcdError expected, CompletableFuture<?> response) {
        assertEquals(GrpcStatus.of(expected), failureOf(response).retryAfter(Duration.ZERO));
    }

    private final class Listener implements CallListener {
        @Override
        public CallListener.Observer onBegin(RpcMethod<?> method, CallContext call) {
            begun.add(call);
            return status -> ended.add(call);
        }

        @Override
        public CompletionStage<?> admit(RpcMethod<?> method, CallContext call) {
            return admission.apply(call);
        }
    }

    /** A token is the name of its user. None is cached, so each call must verify its own. */
    private final class UnsignedTokens implements TokenProvider.Jwt {
        @Override
        public boolean canIssue() {
            return true;
        }

        @Override
        public String issue(JwtClaims claims) {
            return claims.login().user();
        }

        @Override
        public TokenProvider.Verification verify(String token) {
            return () -> new JwtClaims(new AuthInfo(token, member.state().auth().revision()), null);
        }

        @Override
        public TokenProvider.Verification cached(String token) {
            return null;
        }
    }

    /** Lets the deadlines of clients pass independently of the member's timeouts. */
    private final class TwoClocks implements Clock {
        @Override
        public long nanoTime() {
            return memberClock.nanoTime();
        }

        @Override
        public long clientNanoTime() {
            return clientNanos.get();
        }

        @Override
        public long epochMillis() {
            return memberClock.epochMillis();
        }

        @Override
        public void schedule(Duration delay, Runnable task) {
            memberClock.schedule(delay, task);
        }
    }
}
