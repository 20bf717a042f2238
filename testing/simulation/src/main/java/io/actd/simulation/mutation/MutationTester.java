package io.actd.simulation.mutation;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Runs simulations with each mutant, and prints the violated rule and the number of seeds needed to find it.
 *
 * @param root the project directory
 * @param scratch the directory for mutated sources and classes
 * @param timeout the maximum time for each mutant
 */
record MutationTester(Path root, Path scratch, Duration timeout) {
    /**
     * The result for a mutant.
     *
     * @param seeds the number of seeds until it was caught; 0 if it survived
     * @param rule the violated rule; empty if it survived
     */
    record Result(Mutant mutant, long seeds, String rule) {
        boolean caught() {
            return !rule.isEmpty();
        }

        String row() {
            return "| %s | %s | %s | %s | %s |"
                    .formatted(
                            mutant.name(),
                            mutant.reference(),
                            mutant.description(),
                            caught() ? rule : "**nothing**",
                            caught() ? Long.toString(seeds) : "–");
        }
    }

    static final Path MUTANTS = Path.of("testing", "simulation", "mutants");

    private static final String TABLE_HEADER = """
            | bug | source | what goes wrong | caught by | seeds needed |
            |---|---|---|---|--:|""";

    public static void main(String[] args) {
        System.exit(new CommandLine(new Run()).execute(args));
    }

    @Command(
            name = "testing/mutation-test",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {
                "Applies each patch in testing/simulation/mutants to a copy of the sources, and"
                        + " simulates until a rule is violated. Prints a table; fails if a mutant survives.",
                "A crash of the simulation, a timeout or a compile error finds nothing. If a patch has the"
                        + " header 'Rules: A; B', only these rules find it."
            })
    private static final class Run implements Callable<Integer> {
        @Option(
                names = "--seeds",
                paramLabel = "N",
                description = "the maximum number of seeds per mutant (default: ${DEFAULT-VALUE})")
        private long seeds = 100_000;

        @Option(
                names = "--timeout",
                paramLabel = "SECONDS",
                description = "the timeout per mutant (default: ${DEFAULT-VALUE})")
        private long timeoutSeconds = 240;

        @Option(
                names = "--threads",
                paramLabel = "T",
                description = "the number of mutants that are tested in parallel (default: all CPUs)")
        private int threads = Runtime.getRuntime().availableProcessors();

        @Parameters(paramLabel = "NAME", description = "tests only the mutants whose names have this prefix")
        private List<String> names = new ArrayList<>();

        @Override
        public Integer call() throws InterruptedException {
            var root = Path.of("").toAbsolutePath();
            var tester = new MutationTester(
                    root, root.resolve("testing/simulation/target/mutants"), Duration.ofSeconds(timeoutSeconds));
            System.out.println(TABLE_HEADER);
            boolean allCaught = true;
            try (var pool = Executors.newFixedThreadPool(threads)) {
                var results = Mutant.all(root.resolve(MUTANTS)).stream()
                        .filter(mutant -> names.isEmpty() || names.stream().anyMatch(mutant.name()::startsWith))
                        .map(mutant -> pool.submit(() -> tester.test(mutant, seeds)))
                        .toList();
                for (var pending : results) {
                    try {
                        var result = pending.get();
                        System.out.println(result.row());
                        allCaught &= result.caught();
                    } catch (ExecutionException e) {
                        System.err.println(e.getCause());
                        allCaught = false;
                    }
                }
            }
            return allCaught ? 0 : 1;
        }
    }

    /**
     * Compiles the mutant, and simulates up to {@code seeds} seeds. A seed whose failure does not show the bug is
     * skipped.
     *
     * @throws IllegalStateException if the mutant does not compile, a simulation's process fails, or the seed that
     *     finds the mutant does not pass without it
     */
    Result test(Mutant mutant, long seeds) throws IOException, InterruptedException {
        var mutated = command(mutant, List.of(compile(mutant).toString()), 1, seeds);
        FailedCheck find;
        try {
            find = run(mutant.name(), mutated, mutant::isFoundBy);
        } catch (TimeoutException e) {
            find = null;
        }
        if (find == null) return new Result(mutant, 0, "");
        verifyPassesUnmutated(mutant, find.seed());
        return new Result(mutant, find.seed(), find.rule().orElseThrow());
    }

    private void verifyPassesUnmutated(Mutant mutant, long seed) throws IOException, InterruptedException {
        var prefix = mutant.name() + ": without the mutant, seed " + seed;
        try {
            var failure = run(mutant.name() + "-unmutated", command(mutant, List.of(), seed, seed), any -> true);
            if (failure != null) throw new IllegalStateException(prefix + " also fails: " + failure.what());
        } catch (TimeoutException e) {
            throw new IllegalStateException(prefix + " does not end in time", e);
        }
    }

    /** Returns the class path of both simulations. That of the Raft core is among its tests. */
    private String classPath() {
        return root.resolve("raft/target/test-classes") + File.pathSeparator + System.getProperty("java.class.path");
    }

    /** Compiles only the changed files; all other classes come from the class path. */
    Path compile(Mutant mutant) throws IOException {
        var directory = scratch.resolve(mutant.name());
        var classes = Files.createDirectories(directory.resolve("classes"));
        List<String> arguments =
                new ArrayList<>(List.of("-proc:none", "-nowarn", "-d", classes.toString(), "-cp", classPath()));
        for (var file : mutant.applyTo(root).entrySet()) {
            var source = directory.resolve(file.getKey());
            Files.createDirectories(source.resolveSibling("."));
            Files.writeString(source, file.getValue());
            arguments.add(source.toString());
        }
        var diagnostics = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler()
                .run(null, diagnostics, diagnostics, arguments.toArray(String[]::new));
        if (status != 0) {
            throw new IllegalStateException(
                    mutant.name() + " does not compile: " + diagnostics.toString(StandardCharsets.UTF_8));
        }
        return classes;
    }

    /** Returns the command of the mutant's simulation, with {@code overrides} at the start of the class path. */
    private List<String> command(Mutant mutant, List<String> overrides, long firstSeed, long lastSeed) {
        var mainClass =
                switch (mutant.environment()) {
                    case CLUSTER -> MutantRun.class.getName();
                    case RAFT_CORE -> "io.actd.raft.SimulationRunner";
                };
        var classPath = new ArrayList<>(overrides);
        classPath.add(classPath());
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-Xmx512m",
                "-XX:+IgnoreUnrecognizedVMOptions",
                "-Dpekko.actor.default-dispatcher.fork-join-executor.minimum-runnable=-1",
                "--sun-misc-unsafe-memory-access=allow",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                String.join(File.pathSeparator, classPath),
                mainClass,
                Integer.toString(mutant.members()),
                Long.toString(firstSeed),
                Long.toString(lastSeed)));
        if (!mutant.scenario().isEmpty()) command.add(mutant.scenario());
        return command;
    }

    /**
     * Runs a simulation until it reports a wanted failure, and keeps its output in {@code NAME.txt}. Returns null if it
     * ends without one.
     */
    private @Nullable FailedCheck run(String name, List<String> command, Predicate<FailedCheck> wanted)
            throws IOException, InterruptedException, TimeoutException {
        var output = scratch.resolve(name + ".txt");
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        var search = new FutureTask<>(() -> firstFailure(process, output, wanted));
        Thread.ofPlatform().daemon().start(search);
        try {
            var failure = search.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            if (failure.isEmpty() && process.waitFor() != 0) throw new IllegalStateException(name + ": see " + output);
            return failure.orElse(null);
        } catch (ExecutionException e) {
            throw new IOException("cannot copy the output to " + output, e);
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    private static Optional<FailedCheck> firstFailure(Process process, Path output, Predicate<FailedCheck> wanted)
            throws IOException {
        var lines = process.inputReader();
        try (var copy = Files.newBufferedWriter(output)) {
            for (var line = lines.readLine(); line != null; line = lines.readLine()) {
                copy.append(line).append('\n').flush();
                var failure = FailedCheck.parse(line).filter(wanted);
                if (failure.isPresent()) return failure;
            }
        }
        return Optional.empty();
    }
}
