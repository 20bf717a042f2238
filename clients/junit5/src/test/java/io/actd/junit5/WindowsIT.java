package io.actd.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Store;
import io.actd.testkit.Programs;
import io.actd.testkit.TestSize;
import java.io.File;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** {@link ThreeMembersIT} on OpenJDK 25 for Windows, under Wine, which like Windows refuses to delete an open jar. */
@Tag("slow")
class WindowsIT {
    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void threeMembersOnWindows_surviveFaultsAndLeaveNoDirectory(@TempDir Path dir) throws Exception {
        Programs.require("wine");
        Programs.require("python3");
        var log = dir.resolve("output");
        var temporary = Files.createDirectory(dir.resolve("temporary files"));
        var classPath = "Z:" + System.getProperty("java.class.path").replace(File.pathSeparator, ";Z:");
        var process = new ProcessBuilder(
                        "../../testing/windows-java",
                        "-Xmx1g",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=Z:" + temporary,
                        "-Dactd.log=WARN", // a member that waits for its peers says why
                        "-Dactd.fullSize=" + TestSize.of(false, true),
                        "-cp",
                        classPath,
                        WindowsIT.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            boolean exited = process.waitFor(10, TimeUnit.MINUTES);
            assertTrue(exited && process.exitValue() == 0, Files.readString(log, StandardCharsets.ISO_8859_1));
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        try (var left = Files.list(temporary)) {
            assertEquals(List.of(), left.filter(Files::isDirectory).toList());
        }
    }

    /** Puts the stacks of a hanging JVM into the test's failure. JUnit's timeouts do not cover the cluster's start. */
    private static void dumpThreadsAndHalt() {
        Thread.getAllStackTraces().forEach((thread, stack) -> System.out.println(thread + " " + List.of(stack)));
        Runtime.getRuntime().halt(2);
    }

    public static void main(String[] args) {
        CompletableFuture.delayedExecutor(5, TimeUnit.MINUTES, Runnable::run).execute(WindowsIT::dumpThreadsAndHalt);
        var listener = new SummaryGeneratingListener();
        // A kill and a restart close and open the files. The other faults do not involve the operating system.
        DiscoverySelector tests = TestSize.of(
                DiscoverySelectors.selectMethod(
                        ThreeMembersIT.class, "leaderKilled_dataSurvives", ActdCluster.class, Store.class),
                DiscoverySelectors.selectClass(ThreeMembersIT.class));
        PostDiscoveryFilter onlyFaults =
                test -> FilterResult.includedIf(!test.getUniqueId().toString().contains("[nested-class:Healing]"));
        var request = LauncherDiscoveryRequestBuilder.request().selectors(tests).filters(onlyFaults);
        LauncherFactory.create().execute(request.build(), listener);
        var summary = listener.getSummary();
        summary.printFailuresTo(new PrintWriter(System.out, true));
        System.exit(summary.getTotalFailureCount() == 0 && summary.getTestsSucceededCount() > 0 ? 0 : 1);
    }
}
