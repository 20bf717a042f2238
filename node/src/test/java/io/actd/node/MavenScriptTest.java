package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code maven.sh} in a checkout whose installed Maven and wrapper only print their names and arguments. */
class MavenScriptTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    @TempDir
    Path checkout;

    @ParameterizedTest
    @CsvSource({
        "echo Apache Maven 3.10.0, installed",
        "echo Apache Maven 4.0.0-rc-5, installed",
        "echo Apache Maven 3.9.11, wrapper",
        "exit 127, wrapper"
    })
    void installedMaven_runsOnlyIfTheEnforcerAcceptsIt(String versionCommand, String expected) throws Exception {
        program("mvn", "case $* in *--version) " + versionCommand + " ;; *) echo installed \"$1\" ;; esac");
        program("mvnw", "echo wrapper \"$1\"");
        var script = """
                tar -C "$0" -cf - node/src/main/scripts pom.xml | tar -xf -
                PATH=$PWD:$PATH node/src/main/scripts/maven.sh 'one argument'
                """;
        var process = new ProcessBuilder("sh", "-ec", script, ROOT.toString())
                .directory(checkout.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor());
        assertEquals(expected + " one argument\n", output);
    }

    private void program(String name, String script) throws IOException {
        var file = Files.writeString(checkout.resolve(name), "#!/bin/sh\n" + script);
        assertTrue(file.toFile().setExecutable(true));
    }
}
