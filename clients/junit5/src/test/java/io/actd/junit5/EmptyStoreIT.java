package io.actd.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Starts whole test runs, as a build tool does. */
@Tag("slow")
class EmptyStoreIT {
    private static final List<Path> usedClusters = new ArrayList<>();
    private static Set<Path> otherRuns = Set.of();
    private static Path earlyCluster;

    @ActdTest
    @Order(2)
    static class First {
        @Test
        void newClass_startsWithEmptyStore(Store store, ActdCluster cluster) {
            usedClusters.add(cluster.dir());
            assertTrue(store.get(Op.get(Keys.all())).keyValues().isEmpty());
            assertEquals(2, store.put("a", "1"), "the revision of the first write");
        }
    }

    @ActdTest
    @Order(3)
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    static class Second extends First {
        Second(ActdCluster cluster) {
            assertEquals(1, cluster.members().size());
        }

        @Test
        void onlyMemberPaused_isStillTheLeader(ActdCluster cluster) {
            var member = cluster.leader();
            member.pause();
            assertSame(member, cluster.leader());
        }
    }

    @Order(1)
    static class Plain {
        @Test
        @Timeout(60)
        void earlierClassRuns_membersAlreadyStart() throws Exception {
            assertEquals(List.of(), usedClusters);
            while ((earlyCluster = clusterWithLog()) == null) Thread.sleep(10);
        }

        /** The directory of a cluster of this run whose member has created its log; null if there is none. */
        private static Path clusterWithLog() throws IOException {
            for (var run : runDirectories()) {
                if (otherRuns.contains(run)) continue;
                try (var clusters = Files.newDirectoryStream(run, "cluster*")) {
                    for (var cluster : clusters) {
                        if (Files.exists(cluster.resolve("m1/member/wal"))) return cluster;
                    }
                }
            }
            return null;
        }
    }

    private static Set<Path> runDirectories() throws IOException {
        var ours = "actd-junit5-" + ProcessHandle.current().pid() + "-";
        try (var files = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
            return files.filter(file -> file.getFileName().toString().startsWith(ours))
                    .collect(Collectors.toSet());
        }
    }

    @Test
    void testRun_isolatesClassesAndCleansUp() throws Exception {
        var killed = Files.createTempDirectory("actd-junit5-" + Long.MAX_VALUE + "-");
        Files.setLastModifiedTime(killed, FileTime.from(Instant.EPOCH));
        otherRuns = runDirectories();
        var others = Thread.getAllStackTraces().keySet();
        var summary = new SummaryGeneratingListener();
        var request = LauncherDiscoveryRequestBuilder.request()
                .selectors(
                        DiscoverySelectors.selectClass(Plain.class),
                        DiscoverySelectors.selectClass(First.class),
                        DiscoverySelectors.selectClass(Second.class))
                .configurationParameter(
                        ClassOrderer.DEFAULT_ORDER_PROPERTY_NAME, ClassOrderer.OrderAnnotation.class.getName())
                .build();
        LauncherFactory.create().execute(request, summary);
        assertEquals(4, summary.getSummary().getTestsSucceededCount(), () -> summary.getSummary()
                .getFailures()
                .toString());
        assertEquals(earlyCluster, usedClusters.getFirst());
        assertEquals(otherRuns, runDirectories());
        assertFalse(Files.exists(killed));
        for (var thread : Thread.getAllStackTraces().keySet()) {
            if (others.contains(thread) || !thread.getName().matches("actd-(pekko|worker).*")) continue;
            assertTrue(thread.join(Duration.ofMinutes(1)), () -> "still runs: " + thread);
        }
    }
}
