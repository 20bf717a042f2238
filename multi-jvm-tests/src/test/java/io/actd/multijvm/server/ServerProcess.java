package io.actd.multijvm.server;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.testkit.ExternalMember;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/** The process of one member, and the requests that most tests send to it. */
public class ServerProcess extends ExternalMember {
    /** The deadline of calls that are repeated anyway, so that a member that is cut off does not hold up the test. */
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

    private volatile ServerConfig config;

    /** Starts the program without waiting. */
    protected ServerProcess(ServerConfig config, Path logFile) {
        super(withWatchdog(config.commandLine()), config.environment(), logFile);
        this.config = config;
    }

    @Override
    public ServerProcess awaitReady() {
        super.awaitReady();
        return this;
    }

    /** Starts the stopped server again on its directory and ports, and waits until it is ready. */
    public ServerProcess restart() {
        relaunch();
        return awaitReady();
    }

    /** Starts the stopped server with other settings, without waiting. */
    public void relaunch(ServerConfig other) {
        config = other;
        relaunch(withWatchdog(other.commandLine()), other.environment());
    }

    /** The flags, the ports and the directory. */
    public ServerConfig config() {
        return config;
    }

    /** The name of the member. */
    public String name() {
        return config.name();
    }

    /** {@code host:port} for clients. */
    public String endpoint() {
        return config.endpoint();
    }

    /** Opens a connection, which the caller must close. */
    public EtcdClient connect() {
        return EtcdClient.connect(config.clientUrl());
    }

    /** Makes one call, and returns nothing if it fails. It is meant for polling. */
    public <Q, R> Optional<R> tryCall(MethodDescriptor<Q, R> method, Q request) {
        try (var client = EtcdClient.connect(config.clientUrl(), POLL_TIMEOUT)) {
            return Optional.of(client.call(method, request));
        } catch (StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    /**
     * Repeats an administrative request until it succeeds.
     *
     * @param alreadyDone the errors which mean that an earlier attempt succeeded, and that only its response was lost
     */
    public <Q, R> void callUntilDone(MethodDescriptor<Q, R> method, Q request, String... alreadyDone) {
        Await.pollSlowly(method.getBareMethodName() + " succeeds at " + this, () -> {
            try (var client = connect()) {
                return Optional.<Object>of(client.call(method, request));
            } catch (StatusRuntimeException e) {
                return Stream.of(alreadyDone)
                        .filter(e.getMessage()::contains)
                        .findAny()
                        .map(Object.class::cast);
            }
        });
    }

    /** The status of the member, if it responds. */
    public Optional<StatusResponse> status() {
        return tryCall(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }

    /** The status of the member, as soon as it responds. */
    public StatusResponse awaitStatus() {
        return Await.pollSlowly("the status of " + this, this::status);
    }

    /** The ID of the member, which must be running. */
    public long id() {
        return awaitStatus().getHeader().getMemberId();
    }

    /** Puts a key. Retries while there is no leader, so the put may be executed more than once. */
    public PutResponse put(String key, String value) {
        try (var client = connect()) {
            return Await.retry(key + " is put", () -> client.put(key, value));
        }
    }

    /** Makes a linearizable read at this member, as soon as there is a leader. */
    public String get(String key) {
        try (var client = connect()) {
            return Await.retry(key + " is read", () -> client.get(key))
                    .getKvs(0)
                    .getValue()
                    .toStringUtf8();
        }
    }

    /** The number of puts that the member has applied, in a test in which each revision is one put. */
    public long puts() {
        return awaitStatus().getHeader().getRevision() - 1;
    }

    @Override
    public String toString() {
        return name();
    }
}
