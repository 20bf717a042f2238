package io.actd.bench;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.base.Throwables;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/**
 * Checks that a member with little memory serves a large store. Under a {@link KubernetesLoad}, the member is killed,
 * copied to a new member, and saved as a snapshot. Each copy must have the hash of the original.
 *
 * <p>At most two copies of the store exist at a time, so the snapshot is restored after the load has ended and the
 * original has been deleted. The run continues after a violation if it can, because it takes long to repeat.
 */
final class LargeRun {
    /**
     * @param server the name for the output
     * @param launcher the program of the server; appending {@code ctl} and {@code utl} gives its tools
     * @param limitMib the memory of each member and of each tool
     */
    record Settings(
            String server,
            String launcher,
            List<String> flags,
            StoreSize size,
            Duration duration,
            Duration compactionInterval,
            int updatesPerSecond,
            int limitMib) {
        /** Two copies with a tenth of overhead, each with the updates of the whole run and with a write-ahead log. */
        long neededDiskBytes() {
            long values = size.keys() + updatesPerSecond * duration.toSeconds();
            return 2 * (values * (size.valueBytes() + 100) * 11 / 10 + 600_000_000);
        }
    }

    private record Hash(long revision, long compactRevision, int crc) {}

    private record Group(String name, MemoryCgroup cgroup) {}

    private interface Step {
        void run() throws Exception;
    }

    private static final int MAX_PRINTED_VIOLATIONS = 30;
    private static final int SAMPLES_PER_LINE = 15;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration TOOL_TIMEOUT = Duration.ofHours(2);

    private final Settings settings;
    private final Path workDir;
    private final PrintStream out;
    private final Pods pods;
    private final Path snapshot;
    private final long startNanos = System.nanoTime();
    private final Latencies latencies = new Latencies();
    private final List<List<String>> times = new ArrayList<>();
    private final List<Group> groups = new CopyOnWriteArrayList<>();
    private final Map<Group, Double> peakMib = new ConcurrentHashMap<>();
    private final AtomicLong leastFreeBytes = new AtomicLong(Long.MAX_VALUE);
    private final AtomicLong samples = new AtomicLong();
    private final AtomicLong violationCount = new AtomicLong();
    private final CopyOnWriteArrayList<String> violations = new CopyOnWriteArrayList<>();

    LargeRun(Settings settings, Path workDir, PrintStream out) throws IOException {
        this.settings = settings;
        this.workDir = workDir;
        this.out = out;
        this.pods = new Pods(settings.size);
        this.snapshot = Files.createDirectory(workDir.resolve("snapshot")).resolve("snapshot.db");
    }

    /** Prints its progress and a report, and returns whether the check has passed. */
    boolean run() throws IOException {
        long freeBytes = freeBytes();
        log(String.format(
                Locale.ROOT,
                "%s with %s in %d MiB needs about %.1f GB in %s, where %.1f GB are free",
                settings.server,
                settings.size.title(),
                settings.limitMib,
                settings.neededDiskBytes() / 1e9,
                workDir,
                freeBytes / 1e9));
        if (freeBytes < settings.neededDiskBytes()) {
            out.println("FAILED: there is too little disk space; choose another --dir or a smaller store");
            return false;
        }
        try (var sampler = Executors.newSingleThreadScheduledExecutor()) {
            var unused = sampler.scheduleWithFixedDelay(this::sample, 1, 1, TimeUnit.SECONDS);
            attempt("the run", () -> {
                var hash = serve();
                if (hash.isPresent()) restore(hash.get());
            });
        }
        report(freeBytes);
        return violations.isEmpty();
    }

    /** Runs everything that needs the original member, and returns the hash of the snapshot if one was saved. */
    private Optional<Hash> serve() throws Exception {
        var saved = new AtomicReference<Hash>();
        try (var server = new ServerUnderTest(settings.server, 1, false, workDir)) {
            start(server, "member");
            int port = server.leaderPort();
            log("the member serves at " + server.url(port));
            timed("fill", () -> pods.write(port, 1, failure -> violation("a write failed: " + failure.getMessage())));
            try (var load = new KubernetesLoad(port, pods, latencies, this::violation)) {
                long loadNanos = System.nanoTime();
                latencies.begin("load");
                load.start(settings.updatesPerSecond, settings.compactionInterval);
                // With the defaults, the kill follows the first compaction.
                awaitPercent(20, loadNanos, server);
                attempt("the restart", () -> killAndRestart(server, load, port));
                awaitPercent(35, loadNanos, server);
                attempt("the new member", () -> addMember(server, load, port));
                awaitPercent(70, loadNanos, server);
                attempt("the snapshot", () -> saved.set(saveSnapshot(server, load, port)));
                attempt("the load", () -> {
                    awaitPercent(100, loadNanos, server);
                    load.awaitWatch();
                });
                addTime("load, including the steps above", loadNanos);
                log(load.excusedFailures() + " requests failed while the member was down after the kill");
            }
        }
        return Optional.ofNullable(saved.get());
    }

    private void start(ServerUnderTest server, String group) throws IOException, InterruptedException {
        var command = newGroup(group).command(settings.launcher);
        var flags = new ArrayList<>(List.of(settings.size.quotaFlag(), "--log-level=info"));
        flags.addAll(settings.flags);
        server.start(member -> command, flags);
    }

    private void awaitPercent(int percent, long loadNanos, ServerUnderTest server) {
        latencies.begin("load");
        long due = loadNanos + settings.duration.toNanos() / 100 * percent;
        await("the next step", settings.duration.plusMinutes(1), () -> {
            server.checkAlive();
            return System.nanoTime() - due >= 0;
        });
    }

    private void killAndRestart(ServerUnderTest server, KubernetesLoad load, int port) throws Exception {
        withoutCompaction(load, () -> {
            var before = hash("the member", port, load.revision());
            Runnable restart = () -> {
                server.crash(0);
                server.relaunch(0);
            };
            timed("kill -9 and start", () -> load.whileMemberIsDown(restart));
            compare("the restarted member", port, before);
        });
    }

    /** The learner is promoted, because only a voter serves HashKV. */
    private void addMember(ServerUnderTest server, KubernetesLoad load, int port) throws Exception {
        var command = newGroup("new member").command(settings.launcher);
        try {
            timed("learner catches up", () -> server.addLearner(command));
            int added = server.ports(ServerUnderTest.Members.ALL).getLast();
            timed("promotion", server::promoteAddedMember);
            withoutCompaction(load, () -> compare("the new member", added, hash("the member", port, load.revision())));
        } finally {
            timed("removal", server::removeAddedMember);
        }
    }

    /** The snapshot is at least as new as the returned hash, and has the same compacted revision. */
    private Hash saveSnapshot(ServerUnderTest server, KubernetesLoad load, int port) throws Exception {
        var arguments = List.of("--endpoints=" + server.url(port), "snapshot", "save", snapshot.toString());
        Hash hash;
        ExternalMember tool;
        long saveNanos;
        load.compaction.lock();
        try {
            hash = hash("the member", port, load.revision());
            latencies.begin("snapshot save");
            saveNanos = System.nanoTime();
            tool = startTool("snapshot save", "ctl", arguments);
            await("the first bytes of the snapshot", TOOL_TIMEOUT, () -> !tool.isAlive() || snapshotBytes() > 0);
        } finally {
            load.compaction.unlock();
        }
        awaitSuccess(tool);
        addTime("snapshot save", saveNanos);
        log("the snapshot has " + (snapshotBytes() >> 20) + " MiB, and must have " + hash);
        return hash;
    }

    private long snapshotBytes() {
        return ServerUnderTest.bytesBelow(snapshot.resolveSibling(""));
    }

    private void restore(Hash expected) throws Exception {
        try (var server = new ServerUnderTest("restored", 1, false, workDir)) {
            var arguments = new ArrayList<>(List.of("snapshot", "restore", snapshot.toString()));
            arguments.addAll(server.restoreArguments());
            if (!attempt(
                    "the restore",
                    () -> timed(
                            "snapshot restore", () -> awaitSuccess(startTool("snapshot restore", "utl", arguments))))) {
                log("the snapshot is kept as " + Files.move(snapshot, workDir.resolve("snapshot.db")));
                return;
            }
            Files.delete(snapshot);
            timed("restored member starts", () -> start(server, "restored member"));
            int port = server.leaderPort();
            compare("the restored member", port, expected);
            var all = pods.range(0, settings.size.keys()).setCountOnly(true).build();
            long count =
                    ServerUnderTest.call(port, KVGrpc.getRangeMethod(), all).getCount();
            if (count != settings.size.keys()) violation("the restored member has " + count + " pods");
        }
    }

    private ExternalMember startTool(String name, String suffix, List<String> arguments) throws IOException {
        var command = new ArrayList<>(newGroup(name).command(settings.launcher + suffix));
        command.addAll(arguments);
        return new ExternalMember(
                command, ServerUnderTest.ENVIRONMENT, workDir.resolve(name.replace(' ', '-') + ".log"));
    }

    private static void awaitSuccess(ExternalMember tool) {
        try (tool) {
            await("the tool ends", TOOL_TIMEOUT, () -> !tool.isAlive());
            checkState(tool.awaitExit() == 0, "the tool exited with %s, see %s", tool.awaitExit(), tool.logFile());
        }
    }

    private static void await(String what, Duration timeout, BooleanSupplier condition) {
        Polling.await(what, timeout, POLL_INTERVAL, () -> Optional.of(true).filter(any -> condition.getAsBoolean()));
    }

    private static void withoutCompaction(KubernetesLoad load, Step step) throws Exception {
        load.compaction.lock();
        try {
            step.run();
        } finally {
            load.compaction.unlock();
        }
    }

    private Hash hash(String member, int port, long revision) {
        latencies.begin("HashKV");
        // A linearizable read waits until the member has applied this revision and the last compaction.
        ServerUnderTest.retry(member + " serves a read", () -> ServerUnderTest.revision(port));
        long hashNanos = System.nanoTime();
        var request = HashKVRequest.newBuilder().setRevision(revision).build();
        var response = ServerUnderTest.call(port, MaintenanceGrpc.getHashKVMethod(), request);
        addTime("HashKV of " + member, hashNanos);
        return new Hash(revision, response.getCompactRevision(), response.getHash());
    }

    private void compare(String member, int port, Hash expected) {
        var actual = hash(member, port, expected.revision);
        if (actual.equals(expected)) log(member + " has the expected " + actual);
        else violation(member + " has " + actual + " instead of " + expected);
    }

    private MemoryCgroup newGroup(String name) throws IOException {
        var cgroup = MemoryCgroup.findParent(Path.of("/"))
                .createChild(workDir.getFileName() + "-" + groups.size(), settings.limitMib);
        groups.add(new Group(name, cgroup));
        return cgroup;
    }

    /** Reports the failure of a step as a violation, and returns whether the step has succeeded. */
    private boolean attempt(String name, Step step) {
        try {
            step.run();
            return true;
        } catch (Exception | AssertionError e) {
            // This is reported even if the load has filled the list.
            var message = name + " failed: " + Throwables.getRootCause(e);
            violationCount.incrementAndGet();
            violations.add(message);
            log("VIOLATION: " + message);
            return false;
        }
    }

    private void timed(String name, Step step) throws Exception {
        latencies.begin(name);
        long stepNanos = System.nanoTime();
        step.run();
        addTime(name, stepNanos);
    }

    private void addTime(String name, long sinceNanos) {
        var seconds = Comparison.number((System.nanoTime() - sinceNanos) / 1e9);
        times.add(List.of(name, seconds));
        log(name + " took " + seconds + " s");
    }

    private void violation(String message) {
        violationCount.incrementAndGet();
        if (violations.size() < MAX_PRINTED_VIOLATIONS && violations.addIfAbsent(message)) log("VIOLATION: " + message);
    }

    private void sample() {
        try {
            var memory = new StringBuilder();
            for (var group : groups) {
                if (!group.cgroup.hasProcesses()) continue;
                double mib = group.cgroup.anonymousMib();
                peakMib.merge(group, mib, Math::max);
                memory.append(", ")
                        .append(group.name)
                        .append(' ')
                        .append(Math.round(mib))
                        .append(" MiB");
            }
            long free = freeBytes();
            leastFreeBytes.accumulateAndGet(free, Math::min);
            if (samples.incrementAndGet() % SAMPLES_PER_LINE != 0) return;
            var work = pods.written() < settings.size.keys() ? pods.written() + " keys" : latencies.progress();
            if (violationCount.get() > 0) work += ", " + violationCount + " violations";
            log(latencies.phase() + ": " + work + memory + ", " + Comparison.number(free / 1e9) + " GB free");
        } catch (IOException e) {
            violation("cannot read the memory or the disk: " + e);
        }
    }

    private long freeBytes() throws IOException {
        return Files.getFileStore(workDir).getUsableSpace();
    }

    private void report(long freeBytesBefore) throws IOException {
        var memory = new ArrayList<List<String>>();
        for (var group : groups) {
            memory.add(List.of(group.name, Long.toString(Math.round(peakMib.getOrDefault(group, 0.0)))));
            if (group.cgroup.oomKills() == 0) continue;
            violationCount.incrementAndGet();
            violations.addFirst("the kernel killed the process \"" + group.name + "\" for lack of memory");
        }
        out.println();
        out.println(new Table(List.of("step", "s"), times).markdown());
        out.println(latencies.drain().markdown());
        out.println(new Table(List.of("process", "peak anonymous memory, MiB"), memory).markdown());
        long usedBytes = Math.max(0, freeBytesBefore - leastFreeBytes.get());
        out.println("The free disk space fell by at most " + Comparison.number(usedBytes / 1e9) + " GB.");
        out.println(violations.isEmpty() ? "PASSED" : "FAILED with " + violationCount + " violations:");
        violations.forEach(violation -> out.println("- " + violation));
        out.println("The logs are in " + workDir + ".");
    }

    private void log(String message) {
        long seconds = (System.nanoTime() - startNanos) / 1_000_000_000;
        out.printf(Locale.ROOT, "%3d:%02d  %s%n", seconds / 60, seconds % 60, message);
    }
}
