package io.actd.pekko;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.client.CallInterceptor;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestoreDetectorTest {
    private final List<String> evidence = new ArrayList<>();
    private final RestoreDetector detector = new RestoreDetector(evidence::add);

    private CallInterceptor.Listener request() {
        return detector.onStart("etcdserverpb.KV/Txn", (name, value) -> {});
    }

    @Test
    void lowerRevision_countsOnlyIfItsRequestStartedLater() {
        var overtaken = request();
        request().onResponse(1, 1_000_000_009, 2);
        overtaken.onResponse(1, 1_000_000_007, 2);
        request().onResponse(1, 1_000_000_008, 2);
        assertEquals(List.of("its revision went from 1000000009 to 1000000008"), evidence);
    }

    @Test
    void shortJump_countsOnlyTogetherWithAJumpOfTheTerm() {
        request().onResponse(1, 5, 2);
        request().onResponse(1, 1_000_005, 3);
        request().onResponse(1, 1_000_006, 1_800_000_000_000L);
        assertEquals(List.of(), evidence);
        request().onResponse(1, 2_000_000, 1_800_000_010_000L);
        assertEquals(List.of("its revision went from 1000006 to 2000000"), evidence);
    }

    @Test
    void otherClusterId_isReportedOnce() {
        for (int clusterId : new int[] {1, 2, 2}) request().onResponse(clusterId, 5, 2);
        assertEquals(List.of("its cluster ID has changed"), evidence);
    }
}
