package io.actd.actors.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.actd.actors.bootstrap.MembershipMode.LocalMember;
import io.actd.actors.bootstrap.StartProtocol.Ask;
import io.actd.actors.bootstrap.StartProtocol.Effect;
import io.actd.actors.bootstrap.StartProtocol.Event;
import io.actd.actors.bootstrap.StartProtocol.Observation;
import io.actd.actors.bootstrap.StartProtocol.Query;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs instances of the {@link StartProtocol} against each other and against fixed responses. The address of {@code a}
 * is {@code http://a}.
 */
public final class StartFixture {
    public static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

    /** One instance of the protocol, with all effects that it has had. */
    public final class Process {
        public final List<Effect> effects = new ArrayList<>();
        public final StartProtocol protocol;
        public List<String> discovered;

        @Nullable
        public LocalMember member;

        private Process(List<String> discovered, Function<Observation, StartProtocol> factory) {
            this.discovered = discovered;
            this.protocol = factory.apply(observe());
        }

        private Observation observe() {
            return new Observation(nanos, epochMillis(), member);
        }

        public void step(Event event) {
            for (var effect : protocol.step(event, observe())) {
                effects.add(effect);
                if (effect instanceof Ask(var query)) inFlight.add(() -> deliver(this, query));
            }
        }

        public <T extends Effect> List<T> all(Class<T> type) {
            return effects.stream().filter(type::isInstance).map(type::cast).toList();
        }

        public <T extends Effect> T only(Class<T> type) {
            return Iterables.getOnlyElement(all(type));
        }

        public void assertWaits(String reason) {
            assertEquals(List.of(), all(StartProtocol.StartMember.class));
            assertEquals(List.of(), all(StartProtocol.Stop.class));
            assertTrue(protocol.notReadyReason().contains(reason), protocol.notReadyReason());
        }

        public List<ClusterInfoRequest> requests() {
            return Lists.transform(all(Ask.class), ask -> ask.query().request());
        }
    }

    /** The monotonic clock overflows during each test. */
    private static final long START_NANOS = Long.MAX_VALUE - 1_000_000_000L;

    public final Map<String, Process> processes = new TreeMap<>();

    /** The addresses at which a fixed response is given. */
    public final Map<String, ClusterInfoResponse.Builder> responses = new TreeMap<>();

    /** The addresses that accept connections, and never respond. */
    public final Set<String> hung = new TreeSet<>();

    private final Queue<Runnable> inFlight = new ArrayDeque<>();
    private long nanos = START_NANOS;
    private long lastProcessId;

    public long epochMillis() {
        return 1_000_000 + (nanos - START_NANOS) / 1_000_000;
    }

    public static String url(String name) {
        return "http://" + name;
    }

    public static List<String> urls(String... names) {
        return Stream.of(names).map(StartFixture::url).toList();
    }

    public static Member member(long id, String... names) {
        return Member.newBuilder().setID(id).addAllPeerURLs(urls(names)).build();
    }

    /** Starts a process at this address, in place of any other. The factory receives a process ID. */
    public Process start(String name, List<String> discovered, BiFunction<Long, Observation, StartProtocol> factory) {
        var process = new Process(discovered, now -> factory.apply(++lastProcessId, now));
        responses.remove(url(name));
        processes.put(url(name), process);
        return process;
    }

    /** Lets a member with a leader respond at this address, and returns its response. */
    public ClusterInfoResponse.Builder respond(String name, ClusterDescription cluster) {
        var response = cluster.toResponse().setHasLeader(true).setProcessId(++lastProcessId);
        processes.remove(url(name));
        responses.put(url(name), response);
        return response;
    }

    /** Ticks all processes ten times a second. */
    public void runSeconds(double seconds) {
        for (int i = 0; i < seconds * 10; i++) {
            for (var process : processes.values()) {
                process.step(new StartProtocol.Discovered(process.discovered));
                process.step(new StartProtocol.Tick());
            }
            while (!inFlight.isEmpty()) inFlight.remove().run();
            nanos += 100_000_000L;
        }
    }

    private void deliver(Process sender, Query query) {
        var receiver = processes.get(query.address());
        var fixed = responses.get(query.address());
        if (receiver != null) {
            receiver.step(new StartProtocol.Requested(query.request()));
            var response = receiver.protocol.response(query.request()).toBuilder();
            if (receiver.member != null) {
                response.mergeFrom(receiver.member
                        .cluster()
                        .toResponse()
                        .setHasLeader(receiver.member.leader() != 0)
                        .build());
            }
            sender.step(new StartProtocol.Responded(query, response.build()));
        } else if (fixed != null) {
            sender.step(new StartProtocol.Responded(query, fixed.build()));
        } else {
            sender.step(new StartProtocol.Failed(query, hung.contains(query.address()), "no response"));
        }
    }
}
