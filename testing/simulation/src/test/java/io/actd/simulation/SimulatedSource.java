package io.actd.simulation;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.extensions.standby.source.Sender;
import io.actd.extensions.standby.source.SourceException;
import io.actd.extensions.standby.source.SourceTransport;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmRequest;
import io.actd.requests.ClientType;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.simulation.cluster.SimulatedServer;
import io.actd.simulation.scheduler.VirtualProcess;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.Done;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The network between the hosts of a standby and those of its source. A request that has been sent arrives even if its
 * sender has given up or has died.
 */
final class SimulatedSource {
    /** The longest time for which a request can be under way. */
    static final Duration MAX_DELAY = Duration.ofSeconds(30);

    private static final long MAX_LATENCY_NANOS = 3_000_000;

    /** The hosts of the standby whose packets are dropped in both directions. */
    final Set<Host> cutOff = new HashSet<>();

    /** The probability that a request arrives late, and that its response is lost. */
    double callFaults;

    /** The same for a request that raises or lifts an alarm. */
    double alarmFaults;

    /** Whether the source rejects the credentials of the standby. */
    boolean rejects;

    /** Whether streams lose their responses, while other calls work. */
    boolean silencesStreams;

    /** Runs for each request that raises an alarm, after it has been sent. */
    Runnable onFence = () -> {};

    private final List<Host> source;
    private final VirtualProcess network;
    private final SplittableRandom random;

    SimulatedSource(List<Host> source, VirtualProcess network, SplittableRandom random) {
        this.source = source;
        this.network = network;
        this.random = random;
    }

    /** Returns the transport of the process that is starting on a host of the standby. */
    SourceTransport from(Host standby) {
        return new Transport(standby, Objects.requireNonNull(standby.process()));
    }

    private Host hostAt(URI url) {
        return source.stream()
                .filter(host -> host.name().equals(url.getHost()))
                .findAny()
                .orElseThrow();
    }

    private long latencyNanos() {
        return 1 + random.nextLong(MAX_LATENCY_NANOS);
    }

    private static RpcMethod<Message> served(SimulatedServer server, MethodDescriptor<?, ?> method) {
        return server.method(
                Objects.requireNonNull(method.getServiceName()), Objects.requireNonNull(method.getBareMethodName()));
    }

    private static SourceException refused() {
        return SourceException.unreachable("connection refused", null);
    }

    private static SourceException errorOf(Throwable failure) {
        return failure instanceof RpcException error
                ? SourceException.of(
                        Status.fromCodeValue(error.status().code()).getCode(),
                        error.status().message())
                : SourceException.noResponse("connection reset", null);
    }

    private final class Transport implements SourceTransport {
        private final Host host;
        private final VirtualProcess process;

        Transport(Host host, VirtualProcess process) {
            this.host = host;
            this.process = process;
        }

        @Override
        @SuppressWarnings("unchecked") // the response has the type of its method
        public <Q extends Message, R> CompletableFuture<R> call(
                MethodDescriptor<Q, R> method, Q request, Options options) {
            var server = hostAt(options.member()).server();
            if (server == null) return CompletableFuture.failedFuture(refused());
            var result = new CompletableFuture<R>();
            var stopTimer = process.after(
                    options.timeout().toNanos(),
                    "source timeout",
                    () -> result.completeExceptionally(SourceException.noResponse("timeout", null)));
            result.whenComplete((response, failure) -> stopTimer.run());
            send(
                    server,
                    method,
                    request,
                    options.sender(),
                    outcome -> network.after(latencyNanos(), "source response", () -> {
                        if (cutOff.contains(host)) return;
                        process.submit("source response", () -> {
                            if (outcome instanceof Throwable failure) result.completeExceptionally(failure);
                            else result.complete((R) outcome);
                        });
                    }));
            return result;
        }

        private void send(
                SimulatedServer server,
                MethodDescriptor<?, ?> method,
                Message request,
                Sender sender,
                Consumer<Object> respond) {
            if (cutOff.contains(host) || !process.isAlive()) return;
            if (rejects) {
                respond.accept(errorOf(new RpcException(EtcdError.PERMISSION_DENIED)));
                return;
            }
            var action = request instanceof AlarmRequest alarm ? alarm.getAction() : AlarmRequest.AlarmAction.GET;
            double faults = action == AlarmRequest.AlarmAction.GET ? callFaults : alarmFaults;
            boolean isLate = random.nextDouble() < faults;
            boolean losesResponse = random.nextDouble() < faults;
            if (action == AlarmRequest.AlarmAction.ACTIVATE) onFence.run();
            long delayNanos = isLate ? random.nextLong(MAX_DELAY.toNanos()) : latencyNanos();
            // The standby's certificate has all permissions.
            var own = RpcRequest.of(served(server, method), request).withApiVersion(sender.standby());
            var call = sender.isProxy()
                    ? own.withToken(null)
                    : sender.token().isEmpty() ? own : own.withToken(sender.token());
            server.process().after(delayNanos, "source call", () -> server.call(
                            call, Duration.ofMinutes(1).toNanos(), new CompletableFuture<>())
                    .whenComplete((response, failure) -> {
                        if (!losesResponse) respond.accept(failure == null ? response : errorOf(failure));
                    }));
        }

        @Override
        public Connection connect(URI member) {
            var streams = new ArrayList<Stream>();
            return new Connection() {
                @Override
                public Stream open(MethodDescriptor<?, ?> method, Sender sender) {
                    streams.add(new ResponseStream(host, process, hostAt(member), method));
                    return streams.getLast();
                }

                @Override
                public void close() {
                    streams.forEach(Stream::close);
                }
            };
        }

        @Override
        public CompletableFuture<List<String>> metrics(URI member, Predicate<String> filter) {
            var server = hostAt(member).server();
            if (server == null) return CompletableFuture.failedFuture(refused());
            return CompletableFuture.completedFuture(server.unaryCalls().entrySet().stream()
                    .map(calls -> "etcd_server_client_requests_total{client_api_version=\"%s\"} %d"
                            .formatted(calls.getElement(), calls.getCount()))
                    .filter(filter)
                    .toList());
        }

        @Override
        public CompletableFuture<Void> tryConnection(URI member, boolean withCertificate) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public void close() {}
    }

    /** A stream that loses a packet stays silent for good. Its bytes arrive in pieces of any size. */
    private final class ResponseStream implements SourceTransport.Stream {
        private final Host standby;
        private final VirtualProcess reader;
        private final Host target;
        private final MethodDescriptor<?, ?> method;
        private final CompletableFuture<Done> closed = new CompletableFuture<>();
        private final Runnable onReset = () -> end(new RuntimeException("the process has exited"));
        private boolean isStarted;
        private boolean isSilent;
        private ByteString unread = ByteString.EMPTY;
        private @Nullable CompletableFuture<ByteString> end;
        private @Nullable CompletableFuture<ByteString> pendingRead;

        ResponseStream(Host standby, VirtualProcess reader, Host target, MethodDescriptor<?, ?> method) {
            this.standby = standby;
            this.reader = reader;
            this.target = target;
            this.method = method;
        }

        /** The only later request is the cancellation of a watch, which may as well come too late. */
        @Override
        public void send(Message request, boolean isLast) {
            if (isStarted) return;
            isStarted = true;
            var server = target.server();
            if (server == null || rejects) {
                end(new RpcException(rejects ? EtcdError.PERMISSION_DENIED : EtcdError.STOPPED));
                return;
            }
            target.clientPort().connect(onReset);
            var requests =
                    isLast ? Source.single(request) : Source.single(request).concat(Source.never());
            var responses = Flow.<Message>create()
                    .fold(0, (count, response) -> receive(response))
                    .map(count -> end(null));
            var cancelled = new CompletableFuture<Done>();
            closed.thenRun(() -> server.process().submit("cancel", () -> cancelled.complete(Done.getInstance())));
            server.process()
                    .after(
                            latencyNanos(),
                            "source stream",
                            () -> server.stream(
                                    served(server, method),
                                    ClientType.OTHER,
                                    requests,
                                    responses,
                                    cancelled,
                                    this::end));
        }

        private int receive(Message response) {
            if (!reader.isAlive()) close();
            isSilent |= silencesStreams || cutOff.contains(standby);
            if (!isSilent) {
                var prefix = ByteString.copyFrom(new byte[1])
                        .concat(ByteString.copyFrom(Ints.toByteArray(response.getSerializedSize())));
                unread = unread.concat(prefix).concat(response.toByteString());
                reader.after(latencyNanos(), "source bytes", this::deliver);
            }
            return 0;
        }

        private Done end(@Nullable Throwable failure) {
            if (end == null && !isSilent && !cutOff.contains(standby)) {
                end = failure == null
                        ? CompletableFuture.completedFuture(ByteString.EMPTY)
                        : CompletableFuture.failedFuture(errorOf(failure));
                reader.after(latencyNanos(), "source bytes", this::deliver);
            }
            return Done.getInstance();
        }

        @Override
        public CompletableFuture<ByteString> read() {
            var read = new CompletableFuture<ByteString>();
            pendingRead = read;
            reader.after(latencyNanos(), "source bytes", this::deliver);
            return read;
        }

        private void deliver() {
            var read = pendingRead;
            if (read == null || (unread.isEmpty() && end == null)) return;
            pendingRead = null;
            if (end != null && unread.isEmpty()) {
                if (end.isCompletedExceptionally()) read.completeExceptionally(end.exceptionNow());
                else read.complete(ByteString.EMPTY);
                return;
            }
            int size = random.nextBoolean() ? unread.size() : 1 + random.nextInt(unread.size());
            var bytes = unread.substring(0, size);
            unread = unread.substring(size);
            read.complete(bytes);
        }

        @Override
        public void close() {
            target.clientPort().disconnect(onReset);
            closed.complete(Done.getInstance());
        }
    }
}
