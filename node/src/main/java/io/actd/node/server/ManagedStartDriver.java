package io.actd.node.server;

import com.google.common.base.Suppliers;
import io.actd.actors.bootstrap.ManagedStart;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.peer.TcpNetwork;
import io.actd.node.config.PeerDiscovery;
import io.actd.node.flag.Url;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.join.JoinRejection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link ManagedStart} on the network, and logs what it is waiting for. */
final class ManagedStartDriver {
    private static final Logger log = LoggerFactory.getLogger(ManagedStartDriver.class);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    /** The poll interval once nothing has changed for {@link #LOG_INTERVAL}. */
    private static final Duration SLOW_POLL_INTERVAL = Duration.ofMillis(500);

    private static final Duration MIN_LOG_INTERVAL = Duration.ofSeconds(2);
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

    private final ManagedStart start;
    private final TcpNetwork network;
    private final Supplier<List<String>> addresses;
    private volatile String waitReason = "the member is starting";
    private long changedNanos = System.nanoTime();
    private long loggedNanos = changedNanos;

    /** @param knownUrls the peer URLs of former peers */
    ManagedStartDriver(ManagedStart start, TcpNetwork network, List<Url> discoveryUrls, List<String> knownUrls) {
        this.start = start;
        this.network = network;
        this.addresses = Suppliers.memoizeWithExpiration(
                () -> Stream.concat(PeerDiscovery.resolve(discoveryUrls).stream(), knownUrls.stream())
                        .toList(),
                1,
                TimeUnit.SECONDS);
    }

    /**
     * Blocks until this process is a member.
     *
     * @param onFound durably records that the cluster exists
     */
    ManagedStart.Accepted resolve(Consumer<Incarnation> onFound) throws StartupException {
        var recorded = start.found();
        while (true) {
            start.poll(addresses.get()).forEach(this::send);
            try {
                Thread.sleep(
                        System.nanoTime() - changedNanos < LOG_INTERVAL.toNanos() ? POLL_INTERVAL : SLOW_POLL_INTERVAL);
            } catch (InterruptedException e) {
                throw new StartupException("interrupted", e);
            }
            var decision = start.decide();
            var found = start.found();
            if (found.id() != recorded.id()) onFound.accept(found);
            recorded = found;
            switch (decision) {
                case ManagedStart.Waiting(var reason) -> onWaiting("waiting for other members: " + reason);
                case ManagedStart.Rejected(var kind, var reason) -> throw failure(kind, reason);
                case ManagedStart.Accepted accepted -> {
                    return accepted;
                }
            }
        }
    }

    private static StartupException failure(JoinRejection.Kind kind, String reason) {
        if (kind == JoinRejection.Kind.DISK_USED)
            return StartupException.because(new RejoinException(reason, List.of()));
        return new StartupException(reason, kind == JoinRejection.Kind.DRAINED ? new MemberRemovedException() : null);
    }

    private void send(ManagedStart.Query query) {
        var connected = new AtomicBoolean();
        network.ask(query.address(), query.request(), REQUEST_TIMEOUT, () -> {
                    connected.set(true);
                    start.onConnected(query);
                })
                .whenComplete((response, failure) -> {
                    if (failure == null) start.onResponse(query, response);
                    else
                        start.onFailure(
                                query,
                                connected.get(),
                                String.valueOf(failure instanceof CompletionException ? failure.getCause() : failure));
                });
    }

    private void onWaiting(String reason) {
        long now = System.nanoTime();
        if (!reason.equals(waitReason)) changedNanos = now;
        waitReason = reason;
        if (now - loggedNanos < (changedNanos - loggedNanos > 0 ? MIN_LOG_INTERVAL : LOG_INTERVAL).toNanos()) return;
        loggedNanos = now;
        log.atWarn().addKeyValue("errors", start.errors()).log(reason);
    }

    /** Thread-safe. */
    String waitReason() {
        return waitReason;
    }

    /** Returns the response to other processes. Thread-safe. */
    ClusterInfoResponse response() {
        return start.response();
    }
}
