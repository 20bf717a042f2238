package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launchers use the AOT cache only with the jars that it was created from, and training ignores the settings of a real member. */
class AotCacheTest {
    @TempDir
    Path dist;

    private Path jar;

    @BeforeEach
    void createCache() throws Exception {
        jar = Files.createDirectory(dist.resolve("lib")).resolve("a.jar");
        write("old");
        assertEquals("no", fits());
        shell("aot_inputs \"$0\" >\"$0/aot-inputs\"");
        assertEquals("yes", fits());
    }

    @Test
    void jarSizeChanges_invalidatesCache() throws Exception {
        write("older");
        assertEquals("no", fits());
    }

    @Test
    void newerJar_invalidatesCache() throws Exception {
        Files.setLastModifiedTime(jar, FileTime.from(Instant.now().plusSeconds(60)));
        assertEquals("no", fits());
    }

    @Test
    void jarRenamed_invalidatesCache() throws Exception {
        Files.move(jar, dist.resolve("lib/b.jar"));
        assertEquals("no", fits());
    }

    @Test
    void trainingRun_ignoresEtcdVariables() throws Exception {
        var jdk = Files.createDirectories(dist.resolve("jdk/bin")).getParent();
        Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"25\"\n");
        var java = Files.writeString(jdk.resolve("bin/java"), "#!/bin/sh\necho \"wal=${ETCD_WAL_DIR-none}\"\n");
        assertTrue(java.toFile().setExecutable(true));
        assertEquals(
                "wal=none", shell("ACTD_JAVA_HOME=\"$0/jdk\" ETCD_WAL_DIR=/wal sh src/main/scripts/train.sh \"$0\""));
    }

    private void write(String content) throws IOException {
        Files.writeString(jar, content);
        Files.setLastModifiedTime(jar, FileTime.from(Instant.EPOCH));
    }

    private String fits() throws Exception {
        return shell("if aot_cache_is_valid \"$0\"; then echo yes; else echo no; fi");
    }

    private String shell(String command) throws Exception {
        var script = ". src/main/scripts/find-jdk.sh; " + command;
        var shell = new ProcessBuilder("sh", "-c", script, dist.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        var printed = new String(shell.getInputStream().readAllBytes()).strip();
        assertEquals(0, shell.waitFor());
        return printed;
    }
}
