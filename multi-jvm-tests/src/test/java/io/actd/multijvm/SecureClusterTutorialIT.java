package io.actd.multijvm;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Joiner;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.testkit.Ports;
import io.actd.testkit.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/tutorials/secure-cluster.md} in one shell, with free ports. */
@Tag("slow")
class SecureClusterTutorialIT {
    private static final Pattern BLOCK = Pattern.compile("(?s)```sh\n(.*?)```");

    @TempDir
    Path directory;

    @Test
    void allBlocks_restoreTheEncryptedBackupAndCutOffTheRevokedClient() throws IOException {
        var path = Joiner.on(':')
                .join(
                        Path.of("../bin").toRealPath(),
                        Programs.require("age-keygen").getParent(),
                        Programs.require("openssl").getParent(),
                        System.getenv("PATH"));

        var result = ExternalCommand.run(List.of("sh", "-c", script()), Map.of("PATH", path), "");

        assertEquals(0, result.exitCode(), result.all());
        assertTrue(result.out().contains("/app/color\nblue\n"), result.all());
        assertTrue(result.err().contains("permission denied"), result.all());
        assertTrue(result.err().contains("has rejected the client certificate"), result.all());
        assertEquals("PUT\n/app/color\nblue\n", Files.readString(directory.resolve("watch.log")));
        assertAuditLogNamesTheDeniedClient();
        assertBackupHasNoPlainKey();
    }

    private void assertAuditLogNamesTheDeniedClient() throws IOException {
        var denied = Files.readAllLines(directory.resolve("audit.jsonl")).stream()
                .filter(line -> line.contains("PermissionDenied"))
                .toList();
        assertEquals(1, denied.size(), denied::toString);
        assertTrue(denied.getFirst().contains("\"user\":\"spiffe://example.org/app\""), denied::toString);
        assertTrue(denied.getFirst().contains("/other/color"), denied::toString);
    }

    private void assertBackupHasNoPlainKey() throws IOException {
        try (var files = Files.walk(directory.resolve("backups"))) {
            for (var file : files.filter(Files::isRegularFile).toList()) {
                assertFalse(Files.readString(file, ISO_8859_1).contains("/app/color"), file::toString);
            }
        }
    }

    /** Joins the blocks, because later ones use the functions of earlier ones. The first that fails ends the script. */
    private String script() throws IOException {
        return BLOCK.matcher(Files.readString(Path.of("../docs/tutorials/secure-cluster.md")))
                .results()
                .map(block -> block.group(1) + "[ $? = 0 ] || exit 1\n")
                .collect(joining("", "cd '" + directory + "' || exit\n", ""))
                .replace(":2379", ":" + Ports.free())
                .replace(":2380", ":" + Ports.free());
    }

    @AfterEach
    void killProcesses() throws IOException {
        try (var files = Files.newDirectoryStream(directory, "*.pid")) {
            for (var file : files) {
                ProcessHandle.of(Long.parseLong(Files.readString(file).strip()))
                        .ifPresent(ProcessHandle::destroyForcibly);
            }
        }
    }
}
