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

/**
 * A member within another program. Several may run in one process.
 *
 * <pre>{@code
 * try (var member = Actd.start(Map.of("data-dir", "/var/lib/app/actd"))) {
 *     System.out.println(member.clientUrls());
 * }
 * }</pre>
 *
 * <p>It logs through SLF4J, takes no signals, never ends the process, and ignores the program's {@code application.conf}. It
 * keeps the JVM running until it has ended. A start that fails releases its threads, ports and files.
 */
public final class Actd implements AutoCloseable {
    /**
     * Why a member ended.
     *
     * @param kind whether the member was closed, or why it ended by itself
     * @param reason as a text for people
     */
    public record End(Kind kind, String reason) {
        /** Why the member ended, which decides whether to start it again. */
        public enum Kind {
            /** {@link Actd#close} was called. */
            STOPPED,
            /** The cluster removed this member; its data directory is of no more use. */
            REMOVED,
            /** Start it again: its data is as good as after a crash. */
            FAILED
        }
    }

    private final Node node;
    private final AtomicReference<End> cause;
    private final CompletableFuture<End> end = new CompletableFuture<>();

    private Actd(Node node, AtomicReference<End> cause) {
        this.node = node;
        this.cause = cause;
        node.terminated().thenRun(() -> end.complete(cause.get()));
    }

    /**
     * Starts a member and returns when it serves clients.
     *
     * @param flags those of {@code bin/actd --help} without dashes; all others have their defaults. Port 0 of a client URL
     *     means any free one. Flags of the log have no effect
     * @throws IllegalArgumentException if a flag is unknown, or its value makes no sense
     * @throws StartupException if the member can not be started; nothing is left running
     */
    public static Actd start(Map<String, String> flags) throws StartupException {
        var cause = new AtomicReference<>(new End(End.Kind.STOPPED, "closed"));
        HostProcess program = (exit, reason) ->
                cause.set(new End(exit == NodeExit.REMOVED ? End.Kind.REMOVED : End.Kind.FAILED, reason));
        return new Actd(Node.start(NodeConfig.parse(flags), new Failpoints(), program), cause);
    }

    /** The URLs at which clients reach it, e.g. {@code http://127.0.0.1:2379}. */
    public List<String> clientUrls() {
        return node.clientUrls();
    }

    /** Whether it leads, as far as it knows. */
    public boolean isLeader() {
        return node.isLeader();
    }

    /** Completed when the member has ended, whether it was asked to or not, and its ports and files are free again. */
    public CompletionStage<End> ended() {
        return end.minimalCompletionStage();
    }

    /** Lets running calls finish, makes everything durable, and returns when all is closed; safe to call more than once. */
    @Override
    public void close() {
        node.stop();
        end.complete(cause.get());
    }
}
