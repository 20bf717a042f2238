package io.actd.junit5;

import static java.util.Objects.requireNonNull;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.LogLines;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TcpProxy;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One JVM of an {@link Application}, with methods that inject faults. Its name, ports and files stay the same after a
 * restart. Thread-safe.
 *
 * <p>A method that waits throws an {@link AssertionError} after 180 seconds, or after {@code -Dactd.timeout=SECONDS}.
 */
public final class ActdNode {
    private static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("actd.timeout", 180));

    private final String name;
    private final Application application;
    private final List<String> startedWith;
    private final ActdCluster cluster;
    private final NodeConfigs configs;
    private final Path home;
    private final int arteryBindPort;
    private final int arteryCanonicalPort;
    private final Map<String, Integer> ports = new ConcurrentHashMap<>();

    /** By the ports to which they forward. */
    private final Map<Integer, TcpProxy> proxies = new ConcurrentHashMap<>();

    /** Null before the first start. */
    private volatile @Nullable ExternalMember process;

    /** Whether the test has ended the process, or has awaited its end. */
    private volatile boolean exitExpected;

    /** @param startedWith the names of the nodes that start together, including this one */
    ActdNode(String name, Application application, List<String> startedWith, ActdCluster cluster, NodeConfigs configs) {
        this.name = name;
        this.application = application;
        this.startedWith = startedWith;
        this.cluster = cluster;
        this.configs = configs;
        this.home = cluster.dir().resolve("nodes").resolve(name);
        Directories.makeEmpty(home);
        makeDiskEmpty();
        int portCount = application.hasEmbeddedStore() ? NodeConfigs.PEER_PORT_OFFSET + 1 : 1;
        this.arteryBindPort = Ports.freeRange(portCount);
        this.arteryCanonicalPort = Ports.freeRange(portCount);
        for (int i = 0; i < portCount; i++) proxy(arteryBindPort + i, arteryCanonicalPort + i);
    }

    private TcpProxy proxy(int bindPort, int canonicalPort) {
        return proxies.computeIfAbsent(bindPort, port -> cluster.network()
                .proxy(name, canonicalPort, cluster.settings().url(port)));
    }

    /** The name that the test has given the node. */
    public String name() {
        return name;
    }

    /**
     * Returns a free port on loopback at which the node can listen, always the same one for a purpose such as
     * {@code "http"}. Pass it on with {@link Application#withConfig}. No fault of a link affects its connections.
     */
    public int port(String purpose) {
        return ports.computeIfAbsent(purpose, unused -> Ports.free());
    }

    /** Returns the port at which other nodes reach {@link #port} over their links. It serves only nodes and members. */
    public int canonicalPort(String purpose) {
        return proxy(port(purpose), 0).port();
    }

    /** A directory for the application's files, which {@link #wipe} empties. */
    public Path directory() {
        return home.resolve("disk");
    }

    /**
     * Returns the URL at which the test reaches the node's embedded member, whatever the faults of the links.
     *
     * @throws IllegalStateException if the application has no {@linkplain Application#withEmbeddedStore embedded store}
     */
    public String memberUrl() {
        if (!application.hasEmbeddedStore()) throw new IllegalStateException(this + " has no embedded member");
        return cluster.settings().url(arteryBindPort + NodeConfigs.CLIENT_PORT_OFFSET);
    }

    /** Whether the process exists. It may be paused. */
    public boolean isAlive() {
        var current = process;
        return current != null && current.isAlive();
    }

    /** Sends SIGKILL, and returns when the process has exited. Its files remain. */
    public synchronized void kill() {
        exitExpected = true;
        if (isAlive()) process().kill9();
    }

    /** Sends SIGTERM, which runs Pekko's coordinated shutdown. Returns the exit status when the process has exited. */
    public int stop() {
        resume();
        if (isAlive()) process().signal("TERM");
        return awaitExit();
    }

    /** Sends SIGSTOP: the node's connections stay open, but it does not respond. */
    public synchronized void pause() {
        if (isAlive()) process().pause();
    }

    /** Continues after {@link #pause}. */
    public synchronized void resume() {
        if (isAlive() && process().isPaused()) process().resume();
    }

    /** Kills the node if it is running, and starts it again without waiting. The faults of its links remain. */
    public synchronized void restart() {
        kill();
        start();
    }

    /** Kills the node, and deletes the files in its {@link #directory} and those of its embedded member. */
    public synchronized void wipe() {
        kill();
        makeDiskEmpty();
    }

    private void makeDiskEmpty() {
        Directories.makeEmpty(directory());
        Directories.makeEmpty(memberDirectory());
    }

    /** Waits until the process has exited, as a node does that was downed. Returns its exit status. */
    public int awaitExit() {
        exitExpected = true;
        Polling.await("the exit of " + this, TIMEOUT, () -> isAlive() ? Optional.empty() : Optional.of(true));
        return process().awaitExit();
    }

    /** The lines that all runs of the node have written to standard output and standard error. */
    public List<String> log() {
        return LogLines.of(logFile()).all();
    }

    /**
     * Waits until the current run has written a line that contains a match of this regular expression, and returns the
     * first such line. Fails at once if the process has exited without one.
     */
    public String awaitLog(String regex) {
        var matches = Pattern.compile(regex).asPredicate();
        return awaitWhileAlive(
                "a line with '" + regex + "'", () -> process().log().find(matches));
    }

    /** Waits until the node has entered the barrier, and returns the file whose deletion lets it continue. */
    Path awaitBarrier(String barrier) {
        var file = ThisNode.barrierFile(barriers(), barrier);
        try {
            return awaitWhileAlive(
                    "the barrier '" + barrier + "'", () -> Optional.of(file).filter(Files::exists));
        } catch (AssertionError missing) {
            var entered = ThisNode.enteredBarriers(barriers());
            if (entered.isEmpty()) throw missing;
            throw new AssertionError(missing.getMessage() + "; the node has entered " + entered, missing);
        }
    }

    private <T> T awaitWhileAlive(String what, Supplier<Optional<T>> value) {
        return Polling.await(what + " at " + this, TIMEOUT, () -> {
            boolean wasAlive = isAlive();
            var found = value.get();
            if (wasAlive || found.isPresent()) return found;
            throw new AssertionError(
                    this + " has exited with status " + process().awaitExit() + " before " + what);
        });
    }

    /** Starts the process without waiting, unless it is running. */
    synchronized void start() {
        if (isAlive()) return;
        var configFile = home.resolve("node.conf");
        Directories.makeEmpty(barriers());
        try {
            configs.write(this, configFile);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (process == null) {
            var environment = new HashMap<>(Processes.NO_INHERITED_OPTIONS);
            environment.putAll(configs.environment(this));
            process = Processes.launch(command(configFile), environment, logFile());
            cluster.network().register(name, process()::pid);
        } else {
            process().relaunch();
        }
        exitExpected = false;
    }

    private List<String> command(Path configFile) {
        var command = Processes.java(home);
        command.add("-Dconfig.file=" + configFile);
        command.add("-D" + ThisNode.NAME_PROPERTY + "=" + name);
        command.add("-D" + ThisNode.BARRIERS_PROPERTY + "=" + barriers());
        command.addAll(List.of("-cp", classPath()));
        command.addAll(application.jvmOptions());
        command.add(application.mainClass());
        command.addAll(application.arguments());
        return command;
    }

    private static String classPath() {
        var classPath = System.getProperty("java.class.path");
        var modulePath = System.getProperty("jdk.module.path");
        return modulePath == null ? classPath : classPath + File.pathSeparator + modulePath;
    }

    /** Kills the node, closes its proxies and deletes its files. */
    synchronized void close() {
        if (process != null) process().close();
        cluster.network().unregister(name);
        try {
            for (var proxy : proxies.values()) proxy.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Directories.delete(home);
    }

    private ExternalMember process() {
        return requireNonNull(process);
    }

    private Path barriers() {
        return home.resolve("barriers");
    }

    Path memberDirectory() {
        return home.resolve("member");
    }

    Path logFile() {
        return home.resolve("log");
    }

    boolean isExitExpected() {
        return exitExpected;
    }

    Application application() {
        return application;
    }

    List<String> startedWith() {
        return startedWith;
    }

    int arteryBindPort() {
        return arteryBindPort;
    }

    int arteryCanonicalPort() {
        return arteryCanonicalPort;
    }

    @Override
    public String toString() {
        return "node " + name;
    }
}
