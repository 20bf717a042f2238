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
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.tools.ToolProvider;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Runs simulations with each mutant, and prints the violated invariant and the number of seeds needed to find it.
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
     * @param invariant the violated invariant; empty if it survived
     */
    record Result(Mutant mutant, long seeds, String invariant) {
        boolean caught() {
            return !invariant.isEmpty();
        }

        String row() {
            return "| %s | %s | %s | %s | %s |"
                    .formatted(
                            mutant.name(),
                            mutant.reference(),
                            mutant.description(),
                            caught() ? invariant : "**nothing**",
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
                        + " simulates until a check fails. Prints a table; fails if a mutant survives."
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
     * Compiles the mutant, and simulates up to {@code seeds} seeds.
     *
     * @throws IllegalStateException if the first seed that fails also fails without the mutant
     */
    Result test(Mutant mutant, long seeds) throws IOException, InterruptedException {
        var result = simulate(mutant, List.of(compile(mutant).toString()), 1, seeds);
        if (!result.caught()) return result;
        var unmutated = simulate(mutant, List.of(), result.seeds(), result.seeds());
        if (unmutated.caught()) {
            throw new IllegalStateException("%s: seed %d also fails without the mutant: %s"
                    .formatted(mutant.name(), result.seeds(), unmutated.invariant()));
        }
        return result;
    }

    private static String classPath() {
        return System.getProperty("java.class.path");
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

    /** Runs the mutant's kind of simulation, with {@code overrides} at the start of the class path. */
    private Result simulate(Mutant mutant, List<String> overrides, long firstSeed, long lastSeed)
            throws IOException, InterruptedException {
        var mainClass =
                switch (mutant.environment()) {
                    case CLUSTER -> MutantRun.class.getName();
                    case RAFT_CORE -> "io.actd.raft.SimulationRunner";
                };
        var classPath = new ArrayList<>(overrides);
        classPath.addAll(List.of(root.resolve("raft/target/test-classes").toString(), classPath()));
        var arguments = new ArrayList<>(List.of(
                mainClass, Integer.toString(mutant.members()), Long.toString(firstSeed), Long.toString(lastSeed)));
        if (!mutant.scenario().isEmpty()) arguments.add(mutant.scenario());
        var caught = run(mutant.name() + (overrides.isEmpty() ? "-unmutated" : ""), classPath, arguments);
        if (caught.isEmpty()) return new Result(mutant, 0, "");
        var words = caught.split(" ", 2);
        return new Result(mutant, Long.parseLong(words[0]), invariantName(words[1]));
    }

    /**
     * Runs a main class, and returns its output after {@link MutantRun#CAUGHT}; empty if there is none within the
     * timeout.
     */
    private String run(String name, List<String> classPath, List<String> mainAndArguments)
            throws IOException, InterruptedException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var output = scratch.resolve(name + ".txt");
        List<String> command = new ArrayList<>(List.of(
                java,
                "-XX:+UseSerialGC",
                "-Xmx512m",
                "-XX:+IgnoreUnrecognizedVMOptions",
                "-Dpekko.actor.default-dispatcher.fork-join-executor.minimum-runnable=-1",
                "--sun-misc-unsafe-memory-access=allow",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                String.join(File.pathSeparator, classPath)));
        command.addAll(mainAndArguments);
        var process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
            process.destroyForcibly().waitFor();
            return "";
        }
        var last = "";
        for (var line : Files.readAllLines(output)) {
            if (line.startsWith(MutantRun.CAUGHT)) last = line;
        }
        if (!last.isEmpty()) return last.substring(MutantRun.CAUGHT.length());
        if (process.exitValue() != 1) throw new IllegalStateException(name + ": see " + output);
        return "";
    }

    /** Extracts the name of the invariant from a violation. */
    private static String invariantName(String violation) {
        int invariant = violation.indexOf("invariant ");
        if (invariant >= 0) return violation.substring(invariant).split(" ", 3)[1];
        var words = violation.split(" ", 2);
        if (words[0].matches("[A-Z_]+:?")) return words[0].replace(":", "");
        int values = violation.indexOf(" [");
        return violation.substring(0, values > 0 ? values : Math.min(violation.length(), 80));
    }
}
