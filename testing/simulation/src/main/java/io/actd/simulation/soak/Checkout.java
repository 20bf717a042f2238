package io.actd.simulation.soak;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The Git working tree under test. Its sources are all files except documents, findings and benchmarks. */
record Checkout(Path project) {
    private static final List<String> SOURCES = List.of("--", ".", ":!docs", ":!*.md", ":!findings", ":!testing/bench");

    /** Returns the current commit, with {@code -dirty} if the sources differ from it; {@code unknown} without a repository. */
    String commit() throws IOException {
        var head = git(List.of("rev-parse", "--short", "HEAD"));
        if (head.isEmpty()) return "unknown";
        return head.get() + (hasSourcesOf(head.get()) ? "" : "-dirty");
    }

    /** Returns whether the commit exists, and has the same sources as the working tree. */
    boolean hasSourcesOf(String commit) throws IOException {
        return listsNoSource("diff", "--name-only", commit)
                && listsNoSource("ls-files", "--others", "--exclude-standard");
    }

    private boolean listsNoSource(String... arguments) throws IOException {
        return git(Stream.concat(Stream.of(arguments), SOURCES.stream()).toList())
                .equals(Optional.of(""));
    }

    /** Returns the output of Git; empty if it fails. */
    Optional<String> git(List<String> arguments) throws IOException {
        var process = new ProcessBuilder(
                        Stream.concat(Stream.of("git"), arguments.stream()).toList())
                .directory(project.toAbsolutePath().toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (var output = process.getInputStream()) {
            var text = new String(output.readAllBytes(), StandardCharsets.UTF_8).strip();
            return process.onExit().join().exitValue() == 0 ? Optional.of(text) : Optional.empty();
        }
    }
}
