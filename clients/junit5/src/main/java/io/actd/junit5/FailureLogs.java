package io.actd.junit5;

import io.actd.testkit.LogLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The logs of all processes. It is added to a test's failure as a suppressed exception, so that every tool shows it.
 */
final class FailureLogs extends Exception {
    private static final long serialVersionUID = 1;
    private static final int REPORTED_LINES = 50;

    private FailureLogs(String message) {
        super(message, null, false, false);
    }

    /**
     * Adds the end of each log to the failure, and copies the whole logs into the build directory.
     *
     * @param test the beginning of the name of the directory with the copies
     */
    static void addTo(Throwable failure, ActdCluster cluster, String test) {
        var logs = new LinkedHashMap<String, Path>();
        cluster.conductor().nodes().forEach(node -> logs.put(node.name(), node.logFile()));
        cluster.members().forEach(member -> logs.put(member.name(), member.logFile()));
        logs.values().removeIf(Files::notExists);
        if (logs.isEmpty()) return;
        var message = new StringBuilder(save(logs, test));
        logs.forEach((name, file) -> message.append("\n\nThe log of " + name + " ends with:\n")
                .append(LogLines.of(file).tail(REPORTED_LINES)));
        failure.addSuppressed(new FailureLogs(message.toString()));
    }

    /** Returns a sentence that says where the copies are. */
    private static String save(Map<String, Path> logs, String test) {
        boolean gradle = Files.isDirectory(Path.of("build")) && !Files.isDirectory(Path.of("target"));
        try {
            var parent = Files.createDirectories(Path.of(gradle ? "build" : "target", "actd-logs"));
            var dir = Files.createTempDirectory(parent, test + "-").toAbsolutePath();
            for (var log : logs.entrySet()) Files.copy(log.getValue(), dir.resolve(log.getKey() + ".log"));
            return "The whole logs are in " + dir;
        } catch (IOException e) {
            return "The whole logs could not be saved: " + e;
        }
    }
}
