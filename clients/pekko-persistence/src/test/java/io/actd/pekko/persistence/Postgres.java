package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;

/** A PostgreSQL server on loopback, from Debian's package. A test that needs it is skipped without it. */
final class Postgres implements AutoCloseable {
    private static final Path VERSIONS = Path.of("/usr/lib/postgresql");

    /** PostgreSQL refuses to run as root. */
    private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

    private final int port = Ports.free();
    private final Path programs;
    private final Path dir;

    Postgres(Path dir) throws IOException {
        Assumptions.assumeTrue(Files.isDirectory(VERSIONS), "PostgreSQL is not installed");
        try (var versions = Files.list(VERSIONS)) {
            this.programs = versions.map(version -> version.resolve("bin"))
                    .filter(bin -> Files.exists(bin.resolve("initdb")))
                    .findAny()
                    .orElseGet(() -> Assumptions.abort("only the client of PostgreSQL is installed"));
        }
        this.dir = dir;
        if (IS_ROOT) {
            Files.setOwner(
                    dir, dir.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
        }
        run("initdb", "-U", "test", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync");
        run("pg_ctl", "-w", "start", "-o", "-h 127.0.0.1 -k '' -c fsync=off -p " + port);
    }

    String url() {
        return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=test";
    }

    private void run(String program, String... arguments) {
        var command = new ArrayList<String>(IS_ROOT ? List.of("/usr/sbin/runuser", "-u", "nobody", "--") : List.of());
        command.add(programs.resolve(program).toString());
        command.addAll(List.of(arguments));
        try (var process = new ExternalMember(command, Map.of("PGDATA", dir + "/data"), dir.resolve("log"))) {
            assertEquals(0, process.awaitExit(), () -> process.log().tail(10));
        }
    }

    @Override
    public void close() {
        run("pg_ctl", "-m", "immediate", "stop");
    }
}
