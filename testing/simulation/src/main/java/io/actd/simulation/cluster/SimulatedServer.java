package io.actd.simulation.cluster;

import com.google.common.collect.ImmutableMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import com.google.protobuf.Message;
import io.actd.actors.member.MemberApi;
import io.actd.grpc.config.ApiExtensions;
import io.actd.protocol.PutMetadata;
import io.actd.requests.AuthConfig;
import io.actd.requests.Caller;
import io.actd.requests.ClientType;
import io.actd.requests.Passwords;
import io.actd.requests.RequestMetrics;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RequestSettings;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.requests.scheduler.Requester;
import io.actd.requests.service.RpcMethods;
import io.actd.simulation.scheduler.VirtualProcess;
import io.actd.statemachine.operation.Operation.Priority;
import io.actd.statemachine.operation.Operation.RequestLimits;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The adapter in front of a member's {@link RequestProcessor}, in place of the gRPC server. Each call has a connection
 * of its own. A call fails with an {@link RpcException}, or with another exception if the actor system terminates.
 */
public final class SimulatedServer {
    private static final RequestLimits LIMITS = new RequestLimits(1536 << 10, 128, 0);

    private final VirtualProcess process;
    private final Materializer materializer;
    private final RpcMethods methods;
    private final RequestProcessor processor;
    private final Multiset<String> unaryCalls = TreeMultiset.create();

    SimulatedServer(
            VirtualProcess process,
            Materializer materializer,
            MemberApi member,
            Duration electionTimeout,
            ApiExtensions extensions) {
        this.process = process;
        this.methods = extensions.methods();
        this.materializer = materializer;
        var settings = new RequestSettings("simulated", electionTimeout, LIMITS, true, AuthConfig.DEFAULTS, List.of());
        this.processor = new RequestProcessor(
                Adapter.toTyped(materializer.system()),
                member,
                settings,
                new PlainPasswords(),
                new RequestMetrics() {
                    @Override
                    public void recordClientRequest(boolean stream, @Nullable String clientApiVersion) {
                        if (!stream) unaryCalls.add(Objects.requireNonNullElse(clientApiVersion, "unknown"));
                    }
                },
                extensions.callListeners(),
                extensions.externalTokens());
    }

    /** Returns the process of the member. */
    public VirtualProcess process() {
        return process;
    }

    RequestProcessor processor() {
        return processor;
    }

    /** Returns the {@code client-api-version} of each unary call so far. */
    public Multiset<String> unaryCalls() {
        return ImmutableMultiset.copyOf(unaryCalls);
    }

    /** Returns how many tasks wait in the scheduler. */
    public int queuedTasks() {
        return Stream.of(Priority.values())
                .mapToInt(processor.scheduler()::waiting)
                .sum();
    }

    /** Serves a request of the operator, who waits as long as it takes. Must run in the member's process. */
    public CompletableFuture<Message> call(Message request) {
        return call(RpcRequest.of(request), Duration.ofDays(1).toNanos(), new CompletableFuture<>());
    }

    /**
     * Serves one request; the responses of a stream are merged into one. Must run in the member's process.
     *
     * @param cancelled completes when the client no longer waits
     */
    public CompletableFuture<Message> call(RpcRequest request, long timeoutNanos, CompletableFuture<Done> cancelled) {
        var name = request.method().descriptor();
        var method = method(name.getService().getFullName(), name.getName());
        var caller = new Caller(
                origin(cancelled),
                request.credentials(),
                request.clientType(),
                false,
                request.apiVersion(),
                null,
                request.requestId(),
                process.nanoTime() + timeoutNanos,
                request.putMetadata());
        if (!method.descriptor().isServerStreaming()) {
            return processor.serve(method, request.message(), caller, SimulatedServer::read);
        }
        var response = new CompletableFuture<Message>();
        var merge = Flow.<Message>create()
                .reduce((all, next) -> all.toBuilder().mergeFrom(next).build());
        stream(
                method,
                Source.single(request.message()),
                caller,
                merge.map(response::complete),
                response::completeExceptionally);
        return response;
    }

    /** As a transport does, this finds a method by its name, because an extension may have replaced it. */
    @SuppressWarnings("unchecked") // each caller passes the type that the method takes
    public RpcMethod<Message> method(String service, String name) {
        return (RpcMethod<Message>) Objects.requireNonNull(methods.of(service).get(name));
    }

    /** Serves a streaming RPC with all permissions, as fast as {@code reader} pulls, until it fails or is cancelled. */
    public <Q extends Message> void stream(
            RpcMethod<Q> method,
            ClientType type,
            Source<Q, NotUsed> requests,
            Flow<Message, ?, NotUsed> reader,
            CompletableFuture<Done> cancelled,
            Consumer<Throwable> onFailure) {
        stream(
                method,
                requests,
                new Caller(
                        origin(cancelled),
                        Caller.MEMBER.credentials(),
                        type,
                        false,
                        null,
                        null,
                        null,
                        0,
                        PutMetadata.NONE),
                reader,
                onFailure);
    }

    private Caller.Origin origin(CompletableFuture<Done> cancelled) {
        return new Caller.Origin(
                null,
                processor.memory().forConnection(),
                new Caller.Lifetime(
                        cancelled, cancelled, CompletableFuture.completedFuture(Done.getInstance()), type -> {}));
    }

    /** Uses no materialized {@code CompletionStage}, because its dependent stages would run on the common pool. */
    private <Q extends Message, T> void stream(
            RpcMethod<Q> method,
            Source<Q, NotUsed> requests,
            Caller caller,
            Flow<Message, T, NotUsed> reader,
            Consumer<Throwable> onFailure) {
        try {
            var stream = processor
                    .serve(method, requests, caller)
                    .map(SimulatedServer::read)
                    .via(reader)
                    .viaMat(KillSwitches.<T>single(), Keep.right())
                    .to(Sink.onComplete(end -> {
                        if (end.isFailure()) onFailure.accept(end.failed().get());
                    }))
                    .run(materializer);
            Objects.requireNonNull(caller.origin().lifetime()).closed().thenRun(stream::shutdown);
        } catch (RpcException | IllegalStateException rejectedOrTerminating) {
            onFailure.accept(rejectedOrTerminating);
        }
    }

    private static Message read(ResponseBody body) {
        try {
            return body.readAll();
        } finally {
            body.close();
        }
    }

    /** Replaces bcrypt, which has its own threads and randomness. */
    private static final class PlainPasswords implements Passwords {
        @Override
        public CompletionStage<String> hash(String password, Requester requester) {
            return CompletableFuture.completedFuture(password);
        }

        @Override
        public CompletionStage<Boolean> matches(String password, String hash, Requester requester) {
            return CompletableFuture.completedFuture(password.equals(hash));
        }

        @Override
        public String newToken() {
            return "simulated";
        }
    }
}
