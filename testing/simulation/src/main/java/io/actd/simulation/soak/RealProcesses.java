package io.actd.simulation.soak;

import io.actd.persistence.environment.SystemDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the multi-JVM tests in rounds, and adds their counts to the {@link Totals}.
 *
 * <p>A failed round keeps its output and the logs of its servers in {@code multi-jvm-tests/target/soak/SEED}.
 */
final class RealProcesses {
    private static final String MAVEN = "node/src/main/scripts/maven.sh";
    private static final Duration COMMAND_TIMEOUT = Duration.ofHours(5);
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(30);

    /** All tests of all modules except {@code multi-jvm-tests}, whose fault tests would take hours at this scale. */
    private static final String FULL_TESTS = MAVEN + " " + """
            -B -pl '!multi-jvm-tests' verify -Pnightly -Dactd.windows=10000 \
            -Dsimulation.seeds=2400 -Dsimulation.twice=2400 -Dsimulation.each=2 -Dfaults.scale=8 -Djoin.rounds=50""";

    /** The Pekko plugins again, with the newest Pekko and against etcd. */
    private static final String PLUGIN_TESTS = MAVEN + " " + """
            -B -pl clients/pekko-persistence -am verify -Pnightly -Dactd.etcd="$(testing/bench/get-etcd)" -Dpekko.version=1.7.0 \
            -Dtest=none -Dsurefire.failIfNoSpecifiedTests=false -Dit.test='io.actd.pekko.**.*IT' \
            -Dfailsafe.failIfNoSpecifiedTests=false""";

    private static final String MULTI_JVM_TESTS = MAVEN + " " + """
            -B -Daot.skip=false -pl multi-jvm-tests -am verify -Pnightly -Dtest=none -Dsurefire.failIfNoSpecifiedTests=false \
            -Dfailsafe.failIfNoSpecifiedTests=false -Dit.test=""";

    /** The multi-JVM tests that depend on the storage engine. */
    private static final String ENGINE_TESTS = "ClusterFaultsIT,SingleMemberFaultsIT,DisksAndClockIT";

    /** The average for {@code RepeatedKillsIT} at scale 1. */
    private static final int KILLS_PER_SCALE = 7;

    private static final int MAX_KILLS_SCALE = 12;

    private final Path target = Path.of("multi-jvm-tests", "target");
    private final Totals totals;

    /** The working directory must be that of the project. */
    RealProcesses(Totals totals) {
        this.totals = totals;
    }

    /** Packages actd, then runs rounds of the matching tests for that time; returns true if nothing failed. */
    boolean run(double seconds, long firstSeed, Pattern tests) throws IOException {
        var selected = testNames().stream().filter(tests.asMatchPredicate()).toList();
        if (selected.isEmpty()) {
            System.out.println("multi-JVM tests: no class name matches " + tests);
            return false;
        }
        if (!build()) return false;
        long terminate = System.nanoTime() + (long) (seconds * 1e9);
        var rounds = new Rounds(selected, firstSeed);
        boolean ok = true;
        for (var round = next(rounds, terminate); round.isPresent(); round = next(rounds, terminate)) {
            long startNanos = System.nanoTime();
            ok &= run(round.get());
            rounds.recordDuration(round.get(), (System.nanoTime() - startNanos) / 1e9);
        }
        return ok;
    }

    /** Packages actd; returns true if that succeeded. */
    boolean build() throws IOException {
        var packaging = MAVEN + " -B -q -Daot.skip=false -DskipTests -pl node,cli,multi-jvm-tests -am package";
        var log = Files.createDirectories(target.resolve("soak")).resolve("package.log");
        boolean ok = succeeds(packaging, log);
        if (!ok) System.out.println("multi-JVM tests: packaging failed, see " + log);
        return ok;
    }

    /**
     * Runs rounds of {@code RepeatedKillsIT} until there have been this many kills, or a round adds none; returns true
     * if nothing failed.
     */
    boolean killUntil(long total, long firstSeed) throws IOException {
        boolean ok = true;
        for (long seed = firstSeed; kills() < total; seed++) {
            long before = kills();
            int scale = Math.clamp(Math.ceilDiv(total - before, KILLS_PER_SCALE), 1, MAX_KILLS_SCALE);
            ok &= run(new Round(seed, List.of("RepeatedKillsIT"), scale));
            if (kills() == before) return false;
        }
        return ok;
    }

    private long kills() {
        return totals.get(Totals.KILLED);
    }

    private static Optional<Round> next(Rounds rounds, long endNanos) {
        return rounds.next((endNanos - System.nanoTime()) / 1e9);
    }

    /** Returns the names of all multi-JVM tests, including those that {@code ./check} skips. */
    private static List<String> testNames() throws IOException {
        try (var files = Files.walk(Path.of("multi-jvm-tests/src/test/java"))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith("IT.java"))
                    .map(name -> name.substring(0, name.length() - ".java".length()))
                    .sorted()
                    .toList();
        }
    }

    /** Runs the full versions of the tests that {@code ./check} runs only in part; returns true if they pass. */
    boolean testInFull() throws IOException {
        boolean ok = testInFull("tests", FULL_TESTS);
        ok &= testInFull("multi-JVM tests", MULTI_JVM_TESTS + "'io.actd.multijvm.**.*IT'");
        ok &= testInFull("multi-JVM tests on RocksDB", "ETCD_BACKEND=rocksdb " + MULTI_JVM_TESTS + ENGINE_TESTS);
        return testInFull("plugin tests", PLUGIN_TESTS) && ok;
    }

    private boolean testInFull(String label, String command) throws IOException {
        var log = Files.createDirectories(target.resolve("soak")).resolve(label.replace(' ', '-') + ".log");
        boolean ok = succeeds(command, log);
        System.out.println(label + " in full: " + (ok ? "succeeded" : "FAILED, see " + log));
        return ok;
    }

    /** Runs one round, and adds its counts to the totals; returns true if nothing failed. */
    private boolean run(Round round) throws IOException {
        long startNanos = System.nanoTime();
        int before = lines().size();
        var logs = Files.createDirectories(target.resolve("soak").resolve(Long.toString(round.seed())));
        for (var testName : round.testNames()) {
            for (var report : reports(testName)) Files.delete(report);
        }
        boolean ok = succeeds("exec " + MAVEN + " " + round.arguments(logs), logs.resolve("output.log"));
        var counts = countsSince(before);
        counts.put(Totals.MINUTES, Math.round((System.nanoTime() - startNanos) / 60e9));
        if (!ok) counts.putIfAbsent(Totals.FAILED, 1L); // the build failed, or the round timed out
        totals.add(counts);
        System.out.printf(
                "seed %d: %d tests at scale %d in %.0f s: %s%n",
                round.seed(), round.testNames().size(), round.scale(), (System.nanoTime() - startNanos) / 1e9, counts);
        if (ok) new SystemDisk().delete(logs);
        else printReplayCommands(round, logs);
        return ok;
    }

    /** The counts of all tests: each line has a name, a tab and a number. */
    private List<String> lines() throws IOException {
        var file = target.resolve("counts");
        return Files.exists(file) ? Files.readAllLines(file) : List.of();
    }

    private Map<String, Long> countsSince(int before) throws IOException {
        Map<String, Long> counts = new TreeMap<>();
        for (var line : lines().subList(before, lines().size())) {
            var words = line.split("\t");
            counts.merge(words[0], Long.valueOf(words[1]), Long::sum);
        }
        return counts;
    }

    private void printReplayCommands(Round round, Path logs) throws IOException {
        System.out.println("FAILED, see " + logs + "; to run it again:");
        for (var testName : round.testNames()) {
            if (reportedAsFailed(testName)) System.out.println("  " + round.replayCommand(testName));
        }
    }

    private boolean reportedAsFailed(String testName) throws IOException {
        for (var file : reports(testName)) {
            var report = Files.readString(file);
            if (!report.contains("<failure") && !report.contains("<error")) return false;
        }
        return true; // a test without a report did not finish
    }

    private List<Path> reports(String testName) throws IOException {
        var reports = target.resolve("failsafe-reports");
        if (!Files.isDirectory(reports)) return List.of();
        try (var files = Files.list(reports)) {
            return files.filter(file -> file.toString().endsWith("." + testName + ".xml"))
                    .toList();
        }
    }

    /** Runs a shell command in the project's directory, with its output in {@code log}; true if it succeeded. */
    private boolean succeeds(String command, Path log) throws IOException {
        var process = new ProcessBuilder("sh", "-c", command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        var shutdownHook = new Thread(() -> terminate(process));
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        try {
            if (process.waitFor(COMMAND_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) return process.exitValue() == 0;
            System.out.println("timed out after " + COMMAND_TIMEOUT.toMinutes() + " minutes: " + command);
            return false;
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        } finally {
            terminate(process);
            removeHook(shutdownHook);
        }
    }

    private static void removeHook(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException shuttingDown) {
            new Semaphore(0).acquireUninterruptibly(); // an interrupted round is not counted
        }
    }

    /** Terminates a process and all its descendants, and waits until they have exited. */
    private static void terminate(Process process) {
        var all = Stream.concat(process.descendants(), Stream.of(process.toHandle()))
                .toList();
        all.forEach(ProcessHandle::destroy);
        var exited =
                CompletableFuture.allOf(all.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new));
        try {
            exited.get(EXIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            all.forEach(ProcessHandle::destroyForcibly);
            exited.join();
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }
}
