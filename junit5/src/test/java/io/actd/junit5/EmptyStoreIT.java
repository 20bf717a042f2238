package io.actd.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Starts whole test runs, as a build tool does. */
class EmptyStoreIT {
    @ActdTest
    static class First {
        @Test
        void writes(Store store) {
            assertTrue(store.get(Op.get(Keys.all())).items().isEmpty());
            assertEquals(2, store.put("a", "1"), "the revision of the first write");
        }
    }

    @ActdTest
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    static class Second extends First {
        Second(ActdCluster cluster) {
            assertEquals(1, cluster.members().size());
        }
    }

    static class Plain {
        @Test
        @Timeout(60)
        void members_start_before_their_class() throws InterruptedException {
            while (Thread.getAllStackTraces().keySet().stream()
                    .noneMatch(thread -> thread.getName().startsWith("actd-worker"))) Thread.sleep(10);
        }
    }

    private static long leftovers() throws IOException {
        var ours = "actd-junit5-" + ProcessHandle.current().pid() + "-";
        try (var files = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
            return files.filter(file -> file.getFileName().toString().startsWith(ours))
                    .count();
        }
    }

    @Test
    void each_class_begins_with_an_empty_store_and_nothing_is_left_after_the_last() throws Exception {
        var killed = Files.createTempDirectory("actd-junit5-" + Long.MAX_VALUE + "-");
        Files.setLastModifiedTime(killed, FileTime.from(Instant.EPOCH));
        long before = leftovers();
        var others = Thread.getAllStackTraces().keySet();
        var summary = new SummaryGeneratingListener();
        var request = LauncherDiscoveryRequestBuilder.request()
                .selectors(
                        DiscoverySelectors.selectClass(Plain.class),
                        DiscoverySelectors.selectClass(First.class),
                        DiscoverySelectors.selectClass(Second.class))
                .build();
        LauncherFactory.create().execute(request, summary);
        assertEquals(3, summary.getSummary().getTestsSucceededCount(), () -> summary.getSummary()
                .getFailures()
                .toString());
        assertEquals(before, leftovers());
        assertFalse(Files.exists(killed));
        for (var thread : Thread.getAllStackTraces().keySet()) {
            if (others.contains(thread) || !thread.getName().matches("actd-(pekko|worker).*")) continue;
            assertTrue(thread.join(Duration.ofMinutes(1)), () -> "still runs: " + thread);
        }
    }
}
