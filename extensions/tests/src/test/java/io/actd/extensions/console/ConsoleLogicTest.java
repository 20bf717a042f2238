package io.actd.extensions.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code logic.test.js} with Node.js, on the modules and libraries that a member serves. */
@Tag("slow")
class ConsoleLogicTest {
    private static final Path MODULES = Path.of("../src/main/java/io/actd/extensions/console/ui");

    @Test
    void functionsThatNeedNoPage_passTheirTests(@TempDir Path dir) throws IOException {
        var node = Programs.require("node").toString();
        try (var modules = Files.newDirectoryStream(MODULES, "*.js")) {
            for (var module : modules) Files.copy(module, dir.resolve(module.getFileName()));
        }
        Files.writeString(dir.resolve(LayoutModule.NAME), LayoutModule.source());
        Files.createDirectory(dir.resolve("lib"));
        for (var library : ConsoleEndpoint.LIBRARIES.entrySet()) {
            copy(library.getValue(), dir.resolve(library.getKey()));
        }
        Files.writeString(dir.resolve("package.json"), "{\"type\": \"module\"}");
        var tests = copy("logic.test.js", dir.resolve("logic.test.js"));

        try (var process = new ExternalMember(List.of(node, tests.toString()), Map.of(), dir.resolve("output"))) {
            assertEquals(0, process.awaitExit(), () -> process.log().tail(200));
        }
    }

    private static Path copy(String resource, Path file) throws IOException {
        try (var content = ConsoleLogicTest.class.getResourceAsStream(resource)) {
            Files.copy(content, file);
        }
        return file;
    }
}
