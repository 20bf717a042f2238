package io.actd.extensions.api;

import io.actd.actors.maintenance.SpaceMonitor;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.environment.DiskSpace;
import io.actd.persistence.environment.Environment;
import io.actd.protocol.api.RangeResponse;
import io.actd.requests.RequestProcessor;
import io.actd.requests.maintenance.HealthRead;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A member that has opened its store.
 *
 * @param restarted whether the data directory existed before this start
 * @param nodeStatus may block
 * @param reopen has the member stop, and start again from its files in this process; takes the reason for the log
 */
public record OpenedMember(
        ActorSystem<?> system,
        MemberConfig config,
        MemberApi api,
        RequestProcessor processor,
        boolean restarted,

        Supplier<NodeStatus> nodeStatus,
        Consumer<String> reopen) {
    public Path dataDir() {
        return config.dataDir();
    }

    public Path walDir() {
        return config.walDir();
    }

    /** Returns the client URLs that the member advertises. */
    public List<String> clientUrls() {
        return config.self().getClientURLsList();
    }

    public Duration electionTimeout() {
        return config.electionTimeout();
    }

    /** Returns the effective space quota; 0 or less for none. */
    public long quotaBytes() {
        return config.quotaBytes();
    }

    /** Returns the size of the largest replicated command. */
    public int maxRequestBytes() {
        return config.maxRequestBytes();
    }

    /** Returns whether the member compacts the history by itself while it leads. */
    public boolean compactsAutomatically() {
        return !(config.autoCompaction() instanceof MemberConfig.AutoCompaction.Off);
    }

    /**
     * Returns the space that the member keeps free on the fuller of its disks. Blocking I/O.
     *
     * @throws java.io.UncheckedIOException if the free space cannot be determined
     */
    public long diskReserveBytes(Environment environment) {
        return SpaceMonitor.fullerDisk(environment.disk(), config).reserveBytes();
    }

    /**
     * Returns how much must be freed so that this many more bytes fit into the data directory; 0 if they fit. Blocking
     * I/O.
     *
     * @throws java.io.UncheckedIOException if the free space cannot be determined
     */
    public long missingDiskBytes(Environment environment, long bytes) {
        return DiskSpace.of(environment.disk(), config.dataDir(), config.diskReserveBytes())
                .missingFor(bytes);
    }

    /** Completes when the member has applied all that its cluster has committed. */
    public CompletionStage<?> catchUp() {
        return processor.call(new HealthRead(false), 0, RangeResponse.class);
    }
}
