package io.actd.pekko.embedded;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.actd.node.Actd;
import io.actd.node.server.StartupException;
import io.actd.pekko.ActdStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.ActorSystem;

/** Gives the actor system of a test a store of its own, which is deleted when that system terminates. */
final class TemporaryMember {
    private static final String FREE_PORT = "http://127.0.0.1:0";

    private TemporaryMember() {}

    /** Starts a single member with these further flags, and blocks until it serves. */
    static void start(ActorSystem system, Map<String, String> furtherFlags) {
        var store = ActdStore.get(system).store();
        try {
            var dir = Files.createTempDirectory("actd");
            system.registerOnTermination(() -> delete(dir)); // Pekko runs the last of these callbacks first
            var flags = new HashMap<>(furtherFlags);
            flags.values().removeIf(String::isEmpty);
            flags.put("name", "temporary");
            flags.put("data-dir", dir.toString());
            flags.put("listen-client-urls", FREE_PORT);
            flags.put("advertise-client-urls", FREE_PORT);
            flags.put("listen-peer-urls", FREE_PORT);
            var member = Actd.start(flags);
            system.registerOnTermination(member::close);
            store.setEndpoints(member.clientUrls().toArray(String[]::new));
        } catch (IOException | StartupException e) {
            throw new IllegalStateException("cannot start the temporary member: " + e.getMessage(), e);
        }
    }

    private static void delete(Path dir) {
        try {
            MoreFiles.deleteRecursively(dir, RecursiveDeleteOption.ALLOW_INSECURE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
