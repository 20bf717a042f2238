package io.actd.node;

import io.actd.node.config.NodeConfig;
import io.actd.node.server.HostProcess;
import io.actd.node.server.Node;
import io.actd.node.server.NodeExit;
import io.actd.node.server.StartupException;
import io.actd.persistence.environment.Failpoints;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;

/**
 * A member embedded in an application. Several may run in one JVM.
 *
 * <pre>{@code
 * try (var member = Actd.start(Map.of("data-dir", "/var/lib/app/actd"))) {
 *     System.out.println(member.clientUrls());
 * }
 * }</pre>
 *
 * <p>The member logs through SLF4J, installs no signal handlers, never exits the process, and ignores the application's
 * {@code application.conf} and its system properties for Pekko. It keeps the JVM running until it has terminated. A
 * failed start releases its threads, ports and files.
 */
public final class Actd implements AutoCloseable {
    /**
     * Why a member terminated.
     *
     * @param kind whether the member was closed, was removed or failed
     * @param reason a human-readable message
     */
    public record Termination(Kind kind, String reason) {
        /** The cause of the termination, which decides whether to restart the member. */
        public enum Kind {
            /** {@link Actd#close} was called. */
            STOPPED,
            /** The member was removed from the cluster; its data directory can no longer be used. */
            REMOVED,
            /** The member failed and can be restarted: its data is in the same state as after a crash. */
            FAILED
        }
    }

    /** Pekko has no exception type for mixed versions. Its message names the highest one. */
    private static final Pattern MIXED_VERSIONS = Pattern.compile("using version (\\S+) of Apache Pekko, but");

    private final Node node;
    private final AtomicReference<Termination> cause;
    private final CompletableFuture<Termination> termination = new CompletableFuture<>();

    private Actd(Node node, AtomicReference<Termination> cause) {
        this.node = node;
        this.cause = cause;
        node.terminated().thenRun(() -> termination.complete(cause.get()));
    }

    /**
     * Starts a member and blocks until it serves clients.
     *
     * @param flags the flags of {@code bin/actd --help-all}, without leading dashes; omitted flags have their defaults.
     *     Port 0 in a client URL picks a free port. Logging flags have no effect
     * @throws IllegalArgumentException if a flag is unknown or its value is invalid
     * @throws StartupException if the member cannot be started, for example because the modules of Pekko have different
     *     versions or the class path has Netty 4.1; nothing is left running
     */
    public static Actd start(Map<String, String> flags) throws StartupException {
        var cause = new AtomicReference<>(new Termination(Termination.Kind.STOPPED, "closed"));
        HostProcess host = (exit, reason) -> cause.set(
                new Termination(exit == NodeExit.REMOVED ? Termination.Kind.REMOVED : Termination.Kind.FAILED, reason));
        try {
            return new Actd(Node.start(NodeConfig.parse(flags), new Failpoints(), host), cause);
        } catch (IllegalStateException e) {
            var mixed = MIXED_VERSIONS.matcher(String.valueOf(e.getMessage()));
            if (!mixed.find()) throw e;
            throw new StartupException("""
                    the class path has modules of Apache Pekko in different versions, and the member shares them with the application. \
                    Give all modules one version. With Maven, add this to <dependencyManagement><dependencies>:
                    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-bom_2.13</artifactId><version>%s</version>\
                    <type>pom</type><scope>import</scope></dependency>
                    In tests, actd-junit5 runs members beside any version of Pekko.""".formatted(mixed.group(1)), e);
        }
    }

    /** Returns the client URLs with the ports that were bound, e.g. {@code http://127.0.0.1:2379}. */
    public List<String> clientUrls() {
        return node.clientUrls();
    }

    /** Returns whether this member believes it is the leader. */
    public boolean isLeader() {
        return node.isLeader();
    }

    /** Completes when the member has terminated, for any reason, and has released its ports and files. */
    public CompletionStage<Termination> terminated() {
        return termination.minimalCompletionStage();
    }

    /**
     * Shuts down gracefully: lets in-flight calls finish, flushes to disk, and blocks until everything is closed.
     * Idempotent.
     */
    @Override
    public void close() {
        node.stop();
        termination.complete(cause.get());
    }
}
