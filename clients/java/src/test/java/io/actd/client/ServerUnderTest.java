package io.actd.client;

import io.actd.node.Actd;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;

/** The servers for tests of the client: a member of actd in this JVM, and a process of etcd. */
public enum ServerUnderTest {
    ACTD,
    ETCD;

    /** A running server. */
    public record Server(String url, AutoCloseable member) implements AutoCloseable {
        @Override
        public void close() throws Exception {
            member.close();
        }
    }

    /**
     * Returns the settings for a client whose timeout is not under test. The default is too short for a busy machine.
     */
    public static Settings settings(String url) {
        return Settings.of(url).withTimeout(Duration.ofSeconds(30));
    }

    public Server start(Path dir) throws Exception {
        return start(dir, "http://127.0.0.1:" + Ports.free(), Map.of());
    }

    /** @param flags further flags, besides those for URLs, directory and name */
    public Server start(Path dir, String url, Map<String, String> flags) throws Exception {
        var all = MemberFlags.of("m1", dir.resolve("m1"), url, "http://127.0.0.1:" + Ports.free());
        all.putAll(flags);
        return new Server(
                url,
                this == ACTD
                        ? Actd.start(all)
                        : launch(all, dir.resolve("etcd.log")).awaitReady());
    }

    /** Starts a process, also for actd, without waiting. */
    ExternalMember launch(Map<String, String> flags, Path logFile) {
        var command = new ArrayList<String>();
        command.add(this == ACTD ? System.getProperty("actd.command", "../../bin/actd") : Etcd.binary("etcd"));
        command.addAll(MemberFlags.arguments(flags));
        return new ExternalMember(command, Map.of(), logFile);
    }
}
