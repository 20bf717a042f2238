package io.actd.bench;

import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * The CPU time and memory of a server's members since this object was created, from Linux' {@code /proc}; see proc(5).
 */
final class ResourceUsage {
    private static final Pattern COMPILER_THREAD = Pattern.compile("\\(C[12] Compiler");
    private static final double TICKS_PER_SECOND = 100;

    private final List<Path> processes;
    private final long ticksBefore;
    private final long readBytesBefore;
    private final Map<Path, Long> compilerTicksBefore;

    /** @param processes the members' directories in {@code /proc} */
    ResourceUsage(List<Path> processes) throws IOException {
        this.processes = processes;
        this.ticksBefore = ticks();
        this.readBytesBefore = values("io", "read_bytes:").sum();
        this.compilerTicksBefore = compilerTicks();
        for (var process : processes) Files.writeString(process.resolve("clear_refs"), "5"); // resets the peak RSS
    }

    /** What the members have used: the CPU time of all, the JIT compiler's part of it, and the largest peak RSS. */
    record Totals(double cpuSeconds, double compilerShare, long peakResidentMib) {
        static final Totals NONE = new Totals(0, 0, 0);
    }

    Totals totals() throws IOException {
        // By thread, because the JVM ends surplus compiler threads when they are idle.
        double compiler = compilerTicks().entrySet().stream()
                .mapToLong(thread -> thread.getValue() - compilerTicksBefore.getOrDefault(thread.getKey(), 0L))
                .sum();
        long all = ticks() - ticksBefore;
        return new Totals(all / TICKS_PER_SECOND, compiler / Math.max(1, all), largestMib("VmHWM:"));
    }

    /** The current RSS of the largest member. */
    long residentMib() throws IOException {
        return largestMib("VmRSS:");
    }

    /** Like {@link #residentMib}, without mapped files. */
    long anonymousMib() throws IOException {
        return largestMib("RssAnon:");
    }

    /** The number of threads of the member that has the most. */
    long threads() throws IOException {
        return largest("status", "Threads:");
    }

    /** The number of file descriptors of all members. */
    long openFiles() throws IOException {
        long count = 0;
        for (var process : processes) {
            count += MoreFiles.listFiles(process.resolve("fd")).size();
        }
        return count;
    }

    /** The most bytes that a member has caused to be written to the disk since its start. */
    long writtenBytes() throws IOException {
        return largest("io", "write_bytes:");
    }

    /** The bytes that all members have read from the disk, which excludes those found in the page cache. */
    long readBytes() throws IOException {
        return values("io", "read_bytes:").sum() - readBytesBefore;
    }

    /** Waits until the members together use at most a fifth of a core, or for five seconds. */
    void awaitIdle() throws IOException, InterruptedException {
        for (int attempt = 0; attempt < 20; attempt++) {
            long before = ticks();
            Thread.sleep(250); // background work pauses between its steps
            if (ticks() - before <= 5) return;
        }
    }

    private long ticks() throws IOException {
        long ticks = 0;
        for (var process : processes) ticks += ticks(Files.readString(process.resolve("stat")));
        return ticks;
    }

    /** The CPU time of this process, and of its children that have ended. */
    static double ownCpuSeconds() throws IOException {
        return ticks(Files.readString(Path.of("/proc/self/stat")), 4) / TICKS_PER_SECOND;
    }

    private static long ticks(String stat) {
        return ticks(stat, 2);
    }

    /**
     * Adds up the first of utime, stime, cutime and cstime. They follow the name, which may contain spaces and
     * parentheses.
     */
    private static long ticks(String stat, int times) {
        var fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return Arrays.stream(fields, 11, 11 + times).mapToLong(Long::parseLong).sum();
    }

    private Map<Path, Long> compilerTicks() throws IOException {
        var ticks = new HashMap<Path, Long>();
        for (var process : processes) {
            for (var thread : MoreFiles.listFiles(process.resolve("task"))) {
                try {
                    var stat = Files.readString(thread.resolve("stat"));
                    if (COMPILER_THREAD.matcher(stat).find()) ticks.put(thread, ticks(stat));
                } catch (IOException e) {
                    if (Files.exists(thread)) throw e;
                }
            }
        }
        return ticks;
    }

    private long largestMib(String field) throws IOException {
        return largest("status", field) / 1024;
    }

    private long largest(String file, String field) throws IOException {
        return values(file, field).max().orElse(0);
    }

    private LongStream values(String file, String field) throws IOException {
        var values = LongStream.builder();
        for (var process : processes) {
            for (var line : Files.readAllLines(process.resolve(file))) {
                if (line.startsWith(field)) values.add(Long.parseLong(line.replaceAll("\\D", "")));
            }
        }
        return values.build();
    }
}
