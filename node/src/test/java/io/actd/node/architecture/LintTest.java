package io.actd.node.architecture;

import static io.actd.node.architecture.Repository.ROOT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Programs;
import io.actd.testkit.TestSize;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** {@code testing/lint/run} finds the faults of new files in each language, and leaves older files alone. */
@Tag("slow")
class LintTest {
    private record Outcome(int status, String output) {}

    @TempDir
    Path repository;

    @BeforeEach
    void commitFilesWithFaults() throws Exception {
        Programs.require("micromamba");
        Programs.require("go");
        write("old.py", "import os\n");
        write("old.js", "missing();\n");
        write("old.sh", "#!/bin/sh\nrm $1\n");
        write("go.mod", "module example.org/lint\n\ngo 1.24\n");
        write("old.go", "package lint\n\nfunc unusedOld() {}\n");
        var commit = run("sh", "-c", "git init -q && git add . && git -c user.name=test -c user.email= commit -qm old");
        assertEquals(0, commit.status(), commit.output());
    }

    /** The small size has one fault for each linter. */
    static List<Arguments> faults() {
        var all = List.of(
                Arguments.of("a_test.py", "import os", "F401"),
                Arguments.of("script", "#!/usr/bin/env python3\nx: int = \"\"", "assignment"),
                Arguments.of("new.js", "missing();", "no-undef"),
                Arguments.of("script", "#!/bin/sh\nrm $1", "SC2086"),
                Arguments.of("new.go", "package lint\n\nfunc unusedNew() {}", "unusedNew"),
                Arguments.of("new.py", "import os", "F401"),
                Arguments.of("new.py", "def untyped(x):\n    return x", "no-untyped-def"),
                Arguments.of("script", "#!/usr/bin/env node\nmissing();", "no-undef"),
                Arguments.of("new.go", "package lint\n\nvar New int = \"text\"", "typecheck"));
        return TestSize.of(all.subList(0, 5), all);
    }

    @ParameterizedTest
    @MethodSource("faults")
    void newFileWithAFault_fails(String name, String lines, String finding) throws Exception {
        write(name, lines + "\n");
        var outcome = lint("HEAD");
        assertEquals(1, outcome.status(), outcome.output());
        assertTrue(outcome.output().contains(finding), outcome.output());
    }

    @Test
    void faultsOnlyInOlderFilesAndTheMavenWrapper_pass() throws Exception {
        write("old.js", "missing();\nalsoMissing();\n");
        assertEquals(0, run("git", "mv", "old.py", "moved.py").status());
        write("new.go", "package lint\n\n// New is exported.\nfunc New() {}\n");
        write("mvnw", "#!/bin/sh\nrm $1\n");
        write("untyped_test.py", "def untyped(x):\n    return x\n");
        assertEquals(new Outcome(0, "python: 1 checked, no findings\ngo: 1 checked, no findings\n"), lint("HEAD"));
    }

    @Test
    void historyWithoutTheCommit_fails() throws Exception {
        assertEquals(2, lint("4f29857ff").status());
    }

    private void write(String name, String text) throws Exception {
        Files.writeString(repository.resolve(name), text);
    }

    private Outcome lint(String since) throws Exception {
        var outcome = run(ROOT.resolve("testing/lint/run").toString(), "--since", since);
        return new Outcome(outcome.status(), outcome.output().replaceFirst("(?s)installing the linters.*?\n", ""));
    }

    private Outcome run(String... command) throws Exception {
        var process = new ProcessBuilder(command)
                .directory(repository.toFile())
                .redirectErrorStream(true)
                .start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Outcome(process.waitFor(), output);
    }
}
