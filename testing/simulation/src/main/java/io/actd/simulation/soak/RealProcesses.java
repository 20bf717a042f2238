package io.actd.simulation.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Runs the tests with real processes in rounds, and adds their counts to the {@link SoakReport}.
 *
 * <p>A failed round keeps its output and the logs of its servers in {@code multi-jvm-tests/target/soak/SEED}.
 */
final class RealProcesses {
    private static final Duration PATIENCE = Duration.ofHours(2);
    private static final Duration END_PATIENCE = Duration.ofSeconds(30);

    /** Every test of every module except {@code multi-jvm-tests}, whose stories would take hours at this scale. */
    private static final String IN_FULL = """
            mvn -B -Dfast -pl '!multi-jvm-tests' verify -Dexcluded.tags=nothing -Dactd.windows=10000 \
            -Dsimulation.seeds=2400 -Dsimulation.twice=2400 -Dsimulation.each=2 -Dsimulation.part=1 -Dfaults.scale=8 -Djoin.rounds=50""";

    /** The plug-ins for Pekko once more, with the newest Pekko and against etcd. */
    private static final String PLUG_INS = """
            mvn -B -Dfast -pl clients/pekko-persistence -am verify -Dexcluded.tags=nothing -Dactd.etcd="$(testing/bench/get-etcd)" -Dpekko.version=1.7.0 \
            -Dtest=none -Dsurefire.failIfNoSpecifiedTests=false -Dit.test='io.actd.pekko.**.*IT' -Dfailsafe.failIfNoSpecifiedTests=false""";

    private static final String STORIES = """
            mvn -B -Dfast -Daot.skip=false -pl multi-jvm-tests -am verify -Dexcluded.tags=nothing -Dtest=none -Dsurefire.failIfNoSpecifiedTests=false \
            -Dfailsafe.failIfNoSpecifiedTests=false -Dit.test=""";

    /** The stories in which the storage engine matters. */
    private static final String OF_ENGINES =
            "CrashIT,PowerLostIT,SingleMemberPowerLostIT,MemberReplacedIT,DiskFullIT,CorruptStoreIT";

    private final Path project;
    private final Path target;
    private final SoakReport proof;
    private final Duration patience;

    /** @param project the project's directory */
    RealProcesses(Path project) {
        this(project, PATIENCE);
    }

    /** @param patience the longest time for a command */
    RealProcesses(Path project, Duration patience) {
        this.project = project;
        this.patience = patience;
        this.target = project.resolve("multi-jvm-tests").resolve("target");
        this.proof = new SoakReport(project);
    }

    /** Packages the product, then runs rounds for that time; true if nothing failed. */
    boolean play(double seconds, long firstSeed) throws IOException {
        var packaging =
                List.of("mvn", "-B", "-q", "-Dfast", "-DskipTests", "-pl", "node,multi-jvm-tests", "-am", "package");
        var log = Files.createDirectories(target.resolve("soak")).resolve("package.log");
        if (!succeeds(packaging, log)) {
            System.out.println("stories: packaging failed, see " + log);
            return false;
        }
        long end = System.nanoTime() + (long) (seconds * 1e9);
        var rounds = new Rounds(stories(), firstSeed);
        boolean ok = true;
        for (var round = next(rounds, end); round.isPresent(); round = next(rounds, end)) {
            long begun = System.nanoTime();
            ok &= play(round.get());
            rounds.took(round.get(), (System.nanoTime() - begun) / 1e9);
        }
        return ok;
    }

    private static Optional<Round> next(Rounds rounds, long endNanos) {
        return rounds.next((endNanos - System.nanoTime()) / 1e9);
    }

    /** The names of all tests with real processes, also those that {@code ./check} leaves out, and the failover. */
    List<String> stories() throws IOException {
        try (var files = Files.walk(project.resolve("multi-jvm-tests/src/test/java"))) {
            var tests = files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith("IT.java"))
                    .map(name -> name.substring(0, name.length() - ".java".length()));
            return Stream.concat(tests, Stream.of(Round.FAILOVER)).sorted().toList();
        }
    }

    /** Runs those tests in full of which {@code ./check} runs only a part; true if they succeeded. */
    boolean testInFull() throws IOException {
        boolean ok = testInFull("tests", IN_FULL);
        ok &= testInFull("stories", STORIES + "'io.actd.multijvm.**.*IT'");
        ok &= testInFull("stories on RocksDB", "ETCD_BACKEND=rocksdb " + STORIES + OF_ENGINES);
        return testInFull("tests of plug-ins", PLUG_INS) && ok;
    }

    private boolean testInFull(String what, String command) throws IOException {
        var log = Files.createDirectories(target.resolve("soak")).resolve(what.replace(' ', '-') + ".log");
        boolean ok = succeeds(List.of("sh", "-c", command), log);
        System.out.println(what + " in full: " + (ok ? "succeeded" : "FAILED, see " + log));
        return ok;
    }

    /** Runs one round, and adds its counts to the page; true if nothing failed. */
    boolean play(Round round) throws IOException {
        long begun = System.nanoTime();
        int before = lines().size();
        var logs = Files.createDirectories(target.resolve("soak").resolve(Long.toString(round.seed())));
        for (var story : round.stories()) for (var report : reports(story)) Files.delete(report);
        var failed = new ArrayList<List<String>>();
        for (var command : round.commands(logs))
            if (!succeeds(command, logs.resolve("output.log"))) failed.add(command);
        var counts = countsSince(before);
        if (!failed.isEmpty()) counts.putIfAbsent(SoakReport.FAILED, 1L); // the build failed, or the round was ended
        proof.add(SoakReport.Environment.REAL_PROCESSES, counts, "seed " + round.seed());
        System.out.printf(
                "seed %d: %d tests at scale %d in %.0f s: %s%n",
                round.seed(), round.stories().size(), round.scale(), (System.nanoTime() - begun) / 1e9, counts);
        if (failed.isEmpty()) forget(logs);
        else explain(round, failed, logs);
        return failed.isEmpty();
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

    private void explain(Round round, List<List<String>> failed, Path logs) throws IOException {
        System.out.println("FAILED, see " + logs + "; to play it again:");
        for (var story : round.stories()) {
            boolean isTest = !story.equals(Round.FAILOVER);
            if (isTest ? reportedAsFailed(story) : failed.contains(round.failover()))
                System.out.println("  " + round.again(story));
        }
    }

    private boolean reportedAsFailed(String story) throws IOException {
        for (var file : reports(story)) {
            var report = Files.readString(file);
            if (!report.contains("<failure") && !report.contains("<error")) return false;
        }
        return true; // a test without a report did not finish
    }

    private List<Path> reports(String story) throws IOException {
        var reports = target.resolve("failsafe-reports");
        if (!Files.isDirectory(reports)) return List.of();
        try (var files = Files.list(reports)) {
            return files.filter(file -> file.toString().endsWith("." + story + ".xml"))
                    .toList();
        }
    }

    private static void forget(Path logs) throws IOException {
        try (var files = Files.list(logs)) {
            for (var file : files.toList()) Files.delete(file);
        }
        Files.delete(logs);
    }

    /** Runs a command in the project's directory, with its output in {@code log}; true if it succeeded. */
    private boolean succeeds(List<String> command, Path log) throws IOException {
        var process = new ProcessBuilder(command)
                .directory(project.toAbsolutePath().toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        var ending = new Thread(() -> end(process));
        Runtime.getRuntime().addShutdownHook(ending);
        try {
            if (process.waitFor(patience.toMillis(), TimeUnit.MILLISECONDS)) return process.exitValue() == 0;
            System.out.println("not over after " + patience.toMinutes() + " minutes: " + String.join(" ", command));
            return false;
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        } finally {
            end(process);
            goOnWithout(ending);
        }
    }

    private static void goOnWithout(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException weAreEnding) {
            new Semaphore(0).acquireUninterruptibly(); // an interrupted round is not counted
        }
    }

    /** Ends a process and all its descendants, and returns when they are gone. */
    private static void end(Process process) {
        var all = Stream.concat(process.descendants(), Stream.of(process.toHandle()))
                .toList();
        all.forEach(ProcessHandle::destroy);
        var gone =
                CompletableFuture.allOf(all.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new));
        try {
            gone.get(END_PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            all.forEach(ProcessHandle::destroyForcibly);
            gone.join();
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }
}
