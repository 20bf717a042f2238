package io.actd.multijvm.server;

import io.actd.testkit.ExternalMember;
import java.nio.file.Path;

/** The process of a {@link ServerConfig}. */
public final class ServerProcess extends ExternalMember {
    private final ServerConfig config;

    /** Starts the program without waiting. */
    ServerProcess(ServerConfig config, Path logFile) {
        super(config.commandLine(), config.environment(), logFile);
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

    /** The flags, the ports and the directory. */
    public ServerConfig config() {
        return config;
    }

    /** {@code host:port} for clients. */
    public String endpoint() {
        return config.endpoint();
    }
}
