package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerNetwork;
import io.actd.actors.peer.PeerTransport;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.HostProcess;
import io.actd.node.server.Node;
import io.actd.node.server.NodeExit;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Failpoints;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The hosts m1 to m4, whose members run within the test, and the shell of an operator. */
public final class TestCluster implements AutoCloseable {
    public static final Duration TIMEOUT = Duration.ofMinutes(3);
    public static final Duration INTERVAL = Duration.ofMillis(250);
    public static final Duration DELAY = Duration.ofMillis(300);
    private static final int HOSTS = 4;
    private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");

    public volatile Predicate<PeerMessage> dropped = message -> false;
    public volatile Predicate<PeerMessage> delayed = message -> false;

    private final List<Host> hosts;

    /** One machine. Its flags stay from one start to the next. */
    public final class Host implements HostProcess, Clock {
        final String name;
        public final Path dataDir;
        public final String clientUrl = "http://127.0.0.1:" + Ports.free();
        public final String peerUrl = "http://127.0.0.1:" + Ports.free();
        public final Map<String, String> flags = new HashMap<>();
        public final Failpoints failpoints = new Failpoints();
        public volatile Duration clockSkew = Duration.ZERO;
        public volatile Duration skippedTime = Duration.ZERO;

        private FutureTask<Node> node;
        private Thread starter;
        private volatile Runnable stop;

        private Host(String name, Path directory) {
            this.name = name;
            this.dataDir = directory.resolve(name);
            flags.putAll(MemberFlags.of(name, dataDir, clientUrl, peerUrl));
        }

        /** Does not wait until the member is ready. */
        public Host start() {
            var config = assertDoesNotThrow(() -> NodeConfig.parse(flags));
            stop = null;
            node = new FutureTask<>(() -> Node.start(config, failpoints, this));
            starter = Thread.ofPlatform().start(node);
            return this;
        }

        /** Waits until the member is ready. */
        public Node node() {
            return assertDoesNotThrow(() -> node.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
        }

        public MemberApi member() {
            return node().member();
        }

        public boolean isRunning() {
            return node != null;
        }

        /** Does what SIGTERM does. */
        public void stop() {
            if (node == null) return;
            if (stop == null) starter.interrupt();
            else stop.run();
            assertDoesNotThrow(() -> starter.join());
            node = null;
        }

        @Override
        public void beforeServing(Runnable stopMember) {
            stop = stopMember;
        }

        @Override
        public PeerNetwork network(PeerNetwork network) {
            return (guardian, self, listener) -> new FaultyTransport(network.open(guardian, self, listener));
        }

        @Override
        public Config overrides() {
            return ConfigFactory.parseString("actd.sample-interval = 200 ms");
        }

        @Override
        public void onExit(NodeExit exit, String reason) {}

        @Override
        public Clock clock() {
            return this;
        }

        @Override
        public long nanoTime() {
            return System.nanoTime() + skippedTime.toNanos();
        }

        @Override
        public long clientNanoTime() {
            return System.nanoTime();
        }

        @Override
        public long epochMillis() {
            return System.currentTimeMillis() + clockSkew.toMillis();
        }

        @Override
        public void schedule(Duration delay, Runnable task) {
            Clock.system().schedule(delay, task);
        }
    }

    private final class FaultyTransport implements PeerTransport {
        private final PeerTransport peers;

        FaultyTransport(PeerTransport peers) {
            this.peers = peers;
        }

        @Override
        public void send(PeerMessage message) {
            if (delayed.test(message)) Clock.system().schedule(DELAY, () -> peers.send(message));
            else if (!dropped.test(message)) peers.send(message);
        }

        @Override
        public void members(Collection<PeerAddress> members) {
            peers.members(members);
        }

        @Override
        public void introduce(PeerAddress member) {
            peers.introduce(member);
        }

        @Override
        public void leader(long memberId) {
            peers.leader(memberId);
        }
    }

    public TestCluster(Path directory) {
        this.hosts = IntStream.rangeClosed(1, HOSTS)
                .mapToObj(i -> new Host("m" + i, directory))
                .toList();
    }

    /** @param number from 1 */
    public Host host(int number) {
        return hosts.get(number - 1);
    }

    public List<Host> running() {
        return hosts.stream().filter(Host::isRunning).toList();
    }

    /** Bootstraps a cluster with manual membership on the first hosts. */
    public void start(int size, Map<String, String> flags) {
        var members = hosts.subList(0, size);
        var initial =
                members.stream().map(host -> host.name + "=" + host.peerUrl).collect(Collectors.joining(","));
        members.forEach(host -> host.flags.put("initial-cluster", initial));
        start(members, flags);
    }

    /** Starts these hosts with further flags, and waits until all are ready. */
    public static void start(List<Host> members, Map<String, String> flags) {
        members.forEach(host -> host.flags.putAll(flags));
        members.forEach(Host::start);
        members.forEach(Host::member);
    }

    /** Splits a command as a shell does, if it has only single quotes. */
    public static List<String> words(String command) {
        return WORD.matcher(command)
                .results()
                .map(word -> word.group(1) != null ? word.group(1) : word.group(2))
                .toList();
    }

    /** Returns the flags among the arguments of {@code actd}, in any of their three forms. */
    public static Map<String, String> flags(List<String> arguments) {
        var flags = new HashMap<String, String>();
        for (int i = 0; i < arguments.size(); i++) {
            if (!arguments.get(i).startsWith("--")) continue;
            var parts = arguments.get(i).substring(2).split("=", 2);
            boolean followed = i + 1 < arguments.size() && !arguments.get(i + 1).startsWith("--");
            flags.put(parts[0], parts.length == 2 ? parts[1] : followed ? arguments.get(i + 1) : "true");
        }
        return flags;
    }

    /** Runs {@code actdctl ARGUMENTS} against the running hosts, and confirms what it asks. */
    public ActdctlRunner.Result actdctl(String arguments) {
        return new ActdctlRunner("").runWith("y\n", withEndpoints(arguments));
    }

    /** Splits the arguments of {@code actdctl}. Unless they name endpoints, it adds those of the running hosts. */
    String[] withEndpoints(String arguments) {
        var endpoints = running().stream().map(host -> host.clientUrl).collect(Collectors.joining(","));
        var words = words(arguments).stream();
        if (!arguments.contains("--endpoints")) words = Stream.concat(Stream.of("--endpoints=" + endpoints), words);
        return words.toArray(String[]::new);
    }

    /** Returns the standard output of a command that must succeed. */
    public String succeed(String arguments) {
        var result = actdctl(arguments);
        assertEquals(0, result.exitCode(), arguments + ": " + result);
        return result.out();
    }

    /** Repeats a command until its result meets the condition. */
    public static ActdctlRunner.Result await(
            Supplier<ActdctlRunner.Result> command, Predicate<ActdctlRunner.Result> condition) {
        var last = new AtomicReference<ActdctlRunner.Result>();
        return assertDoesNotThrow(
                () -> Polling.await("the result", TIMEOUT, INTERVAL, () -> {
                    last.set(command.get());
                    return Optional.of(last.get()).filter(condition);
                }),
                last::toString);
    }

    /** Repeats a command until it succeeds, and returns its standard output. */
    public String retry(String arguments) {
        return await(() -> actdctl(arguments), result -> result.exitCode() == 0).out();
    }

    /** Runs a program of the operating system, which must succeed. */
    public static void execute(List<String> command) {
        assertEquals(
                0, assertDoesNotThrow(() -> new ProcessBuilder(command).start().waitFor()), command::toString);
    }

    /** Stops all members at the same time. */
    @Override
    public void close() {
        var stopping = running().stream()
                .map(host -> Thread.ofPlatform().start(host::stop))
                .toList();
        stopping.forEach(thread -> assertDoesNotThrow(() -> thread.join()));
    }
}
