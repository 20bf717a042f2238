package io.actd.extensions.timeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.extension.ClientLoad;
import io.actd.protocol.extension.SlowRequest;
import io.actd.requests.scheduler.Client;
import java.util.List;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

class RecentActivityTest {
    private static final long SECOND = 1_000_000_000;

    private long now = -5 * SECOND;
    private final RecentActivity activity = new RecentActivity(() -> now);

    private static Client user(String name) {
        return new Client(Client.Kind.USER, name);
    }

    private List<String> names(int limit) {
        return activity.report(limit).getClientsList().stream()
                .map(ClientLoad::getClient)
                .toList();
    }

    @Test
    void oneLongRead_outweighsManySmallRequests() {
        for (int i = 0; i < 100; i++) activity.of(user("small"), now).addRequest(10);
        activity.of(user("list"), now).addResponse(0, 2 * SECOND, SECOND);
        assertEquals(List.of("user:list", "others"), names(1));
        assertEquals(1, activity.report(1).getClients(0).getShare(), 0.01);
        assertEquals(2, activity.report(1).getClients(0).getQueueSeconds());
    }

    @Test
    void busyClientArrivesLateAmongMany_isFoundInBoundedMemory() {
        for (int i = 0; i < 200; i++) activity.of(user("early" + i), now).addRequest(100_000);
        for (int i = 0; i < 50_000; i++) {
            activity.of(user(i % 20 == 0 ? "busy" : i + "x".repeat(200)), now).addRequest(0);
        }
        var all = names(Integer.MAX_VALUE);
        assertEquals("user:busy", all.getFirst());
        assertTrue(all.size() <= BusiestClients.CAPACITY + 1);
        assertTrue(all.stream().allMatch(name -> name.length() <= "user:".length() + 128));
        assertEquals(
                50_200,
                activity.report(3).getClientsList().stream()
                        .mapToLong(ClientLoad::getRequests)
                        .sum());
    }

    @Test
    void idleClient_isForgottenAfterTwoWindows() {
        activity.of(user("a"), now).addRequest(0);
        now += 19 * SECOND;
        assertEquals(List.of("user:a"), names(9));
        activity.of(user("b"), now).addRequest(0);
        now += 13 * SECOND;
        assertEquals(List.of(), names(9));
        assertEquals(12, activity.report(9).getSeconds());
    }

    @Test
    void manyRequests_onlyTheSlowestAreDescribedAndKeptForTwoMinutes() {
        for (int i = 1; i <= 30; i++) activity.addDuration(user("a"), now - i * SECOND, now, SlowRequest::newBuilder);
        activity.addDuration(user("a"), now - SECOND, now, Assertions::fail);
        now += 119 * SECOND;
        var slowest = activity.report(0).getSlowestList();
        assertEquals(
                List.of(30.0, 21.0, 119.0),
                List.of(
                        slowest.getFirst().getSeconds(),
                        slowest.getLast().getSeconds(),
                        slowest.getLast().getAgeSeconds()));
        now += SECOND;
        assertEquals(0, activity.report(0).getSlowestCount());
    }
}
