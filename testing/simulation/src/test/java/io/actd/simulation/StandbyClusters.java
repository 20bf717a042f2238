package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import com.google.protobuf.Message;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.protocol.extension.StandbyState;
import io.actd.simulation.cluster.CrashInjector;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.simulation.cluster.SimulatedNetwork;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.Trace;
import io.actd.simulation.scheduler.VirtualProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated source and its standby. It checks all the time that no member fails by itself or logs an unexpected
 * error, and that the source accepts no write after a takeover.
 */
final class StandbyClusters implements AutoCloseable {
    private static final long STEP_NANOS = 20_000_000L;
    private static final Duration CALL_TIMEOUT = Duration.ofMinutes(2);

    final SplittableRandom random;
    final RunQueue queue;
    final Trace trace = new Trace(Boolean.getBoolean("simulation.trace") ? System.out::println : null);
    final VirtualProcess operator;
    final SimulatedNetwork network;
    final List<Host> source = new ArrayList<>();
    final List<Host> standby = new ArrayList<>();
    final SimulatedSource link;
    final List<String> violations = new ArrayList<>();

    /** The last revision of the source according to a promoted member; 0 until there is one. */
    long promotedRevision;

    StandbyClusters(long seed, int sourceSize, int standbySize, boolean forwardsWrites) {
        random = new SplittableRandom(seed);
        queue = new RunQueue(random.split(), trace);
        LogCapture.start(trace.isPrinting() ? Level.INFO : Level.ERROR, (level, line) -> {
            trace.note(queue.now(), "log", line);
            boolean isExpected = line.startsWith("the standby has stopped: the source has compacted")
                    || line.contains(CrashInjector.CrashException.class.getName());
            if (level == Level.ERROR && !isExpected) violations.add("an error was logged: " + line);
        });
        operator = new VirtualProcess("operator", queue, 1);
        network = new SimulatedNetwork(queue, random.split(), message -> {});
        link = new SimulatedSource(source, new VirtualProcess("link", queue, 1), random.split());
        addHosts(source, 1, sourceSize);
        addHosts(standby, 11, standbySize);
        var urls = source.stream().map(host -> "http://" + host.name() + ":2379");
        var flags = List.of(
                "--standby-of=" + urls.collect(Collectors.joining(",")),
                "--standby-cert=root.crt",
                "--standby-key=root.key",
                "--standby-hash-interval=20s",
                "--standby-forward-writes=" + forwardsWrites);
        source.forEach(Host::runAsSource);
        standby.forEach(host -> host.runAsStandby(flags, () -> link.from(host)));
    }

    private void addHosts(List<Host> hosts, int firstId, int size) {
        var members = OperatedCluster.members(firstId, size);
        var listener = new Host.Listener() {
            @Override
            public void onProcessExit(Host host, ExitCause cause, @Nullable Throwable reason) {
                if (reason != null) violations.add(host.name() + " has failed: " + reason);
            }
        };
        for (var member : members) {
            var self = member.toBuilder().addClientURLs("http://" + member.getName() + ":2379");
            var config = OperatedCluster.config(
                    self.build(), members, Duration.ofSeconds(1), true, MemberConfig.Reconfiguration.DEFAULTS);
            hosts.add(new Host(config, null, network, queue, random.split(), listener, hosts));
        }
    }

    static StandbyState stateOf(MemberApi member) {
        var record = member.state().store().backend().get(Bucket.EXTENSION_15, RecordCodec.utf8("state"));
        return record == null
                ? StandbyState.getDefaultInstance()
                : RecordCodec.parse(StandbyState.parser(), record, Bucket.EXTENSION_15);
    }

    static Stream<MemberApi> serving(List<Host> hosts) {
        return hosts.stream().map(Host::api).filter(Objects::nonNull);
    }

    /** Returns the state of the member of the standby that has come furthest. */
    StandbyState state() {
        return serving(standby)
                .max(Comparator.comparingLong(member -> member.state().appliedIndex()))
                .map(StandbyClusters::stateOf)
                .orElse(StandbyState.getDefaultInstance());
    }

    static long revisionOf(List<Host> hosts) {
        return serving(hosts)
                .mapToLong(member -> member.state().store().revision())
                .max()
                .orElse(0);
    }

    Host anyOf(List<Host> hosts) {
        return hosts.get(random.nextInt(hosts.size()));
    }

    /** Sends a request once. The result never completes if the member dies. */
    CompletableFuture<Message> send(Host host, RpcRequest request) {
        var server = host.server();
        if (server == null) return CompletableFuture.failedFuture(new IllegalStateException("connection refused"));
        var result = new CompletableFuture<Message>();
        server.process().submit("api", () -> server.call(request, CALL_TIMEOUT.toNanos(), new CompletableFuture<>())
                .whenComplete((response, failure) -> {
                    if (failure == null) result.complete(response);
                    else result.completeExceptionally(failure);
                }));
        return result;
    }

    /** Sends a request once, and waits for its end. */
    CompletableFuture<Message> call(Host host, Message request) {
        return call(host, RpcRequest.of(request));
    }

    CompletableFuture<Message> call(Host host, RpcRequest request) {
        var response = send(host, request);
        await("a response", CALL_TIMEOUT, response::isDone);
        return response;
    }

    void await(String what, Duration timeout, BooleanSupplier condition) {
        assertTrue(runUntil(timeout, condition), () -> "expected within " + timeout + ": " + what + "; " + state());
    }

    void runFor(Duration time) {
        runUntil(time, () -> false);
    }

    boolean runUntil(Duration timeout, BooleanSupplier condition) {
        for (long end = queue.now() + timeout.toNanos(); queue.now() < end; ) {
            if (condition.getAsBoolean()) return true;
            long until = queue.now() + STEP_NANOS;
            while (queue.step(until)) {}
            if (promotedRevision == 0) promotedRevision = state().getPromotedRevision();
            if (promotedRevision > 0 && revisionOf(source) > promotedRevision) {
                violations.add("the source has accepted a write after the takeover at revision " + promotedRevision);
            }
            assertEquals(List.of(), violations);
        }
        return false;
    }

    @Override
    public void close() {
        Stream.concat(source.stream(), standby.stream()).forEach(host -> host.stop(ExitCause.KILLED));
        LogCapture.stopCapturing();
    }
}
