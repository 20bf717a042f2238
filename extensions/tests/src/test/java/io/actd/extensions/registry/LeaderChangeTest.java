package io.actd.extensions.registry;

import static io.actd.extensions.registry.CheckedMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.extensions.registry.health.HttpTarget;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three members, of which the last has health checks off. */
class LeaderChangeTest {
    private final List<CheckedMember> members = new ArrayList<>();

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        var peers = Stream.generate(() -> "http://127.0.0.1:" + Ports.free())
                .limit(3)
                .toList();
        var cluster = "m0=" + peers.get(0) + ",m1=" + peers.get(1) + ",m2=" + peers.get(2);
        var starts = new ArrayList<Callable<CheckedMember>>();
        for (int i = 0; i < 3; i++) {
            var flags = MemberFlags.of("m" + i, dir.resolve("m" + i), "http://127.0.0.1:0", peers.get(i), cluster);
            flags.put("election-timeout", "4000"); // a leadership transfer must finish within it
            if (i < 2) flags.put("health-check-networks", "127.0.0.0/8");
            starts.add(() -> new CheckedMember(flags, new Failpoints()));
        }
        try (var pool = Executors.newFixedThreadPool(3)) {
            for (var started : pool.invokeAll(starts)) members.add(started.get());
        }
    }

    @AfterEach
    void stop() {
        members.forEach(CheckedMember::close);
    }

    @Test
    @Tag("slow")
    void newLeader_continuesFromTheStoreWithoutAWrite() throws Exception {
        try (var up = new HttpTarget();
                var down = new HttpTarget()) {
            var first = lead(0);
            down.status = 503;
            first.define("up/" + up.address(), 0);
            first.define("down/" + down.address(), 0);
            first.awaitPassing("up/" + up.address());
            first.awaitStatus("down/" + down.address(), "critical", "HTTP status 503");
            var keys = first.list("/");

            var second = lead(1);
            second.awaitMetric("actd_health_probes_total\\{result=\"success\"} ([2-9]|\\d\\d+)");
            second.awaitMetric("actd_health_probes_total\\{result=\"failure\"} [1-9].*");
            first.awaitMetric("actd_health_checks\\{status=\"passing\"} 0");
            assertEquals(keys, second.list("/"));

            var withoutChecks = lead(2);
            second.awaitMetric("actd_health_checks\\{status=\"passing\"} 0");
            withoutChecks.deletePrefix("/health/checks/");
            assertEquals(3, withoutChecks.list("/").size());
            lead(0);
            await("the removal", () -> first.list("/").isEmpty());
        }
    }

    @Test
    @Tag("slow")
    void newLeaderFindsMoreStatusesThanTheLimit_keepsTheOldestChecks() throws Exception {
        try (var up = new HttpTarget()) {
            var first = lead(0);
            first.define("up/" + up.address(), 0);
            first.awaitPassing("up/" + up.address());
            var instance = first.list("/services/");
            assertEquals(1, instance.size());

            var withoutChecks = lead(2);
            withoutChecks.putTooMany("/health/checks/");
            withoutChecks.putTooMany("/health/status/");

            var second = lead(1);
            second.awaitMetric("actd_health_checks\\{status=\"skipped\"} 9");
            assertEquals(instance, second.list("/services/"));
            second.awaitMetric("actd_health_checks\\{status=\"passing\"} 1");
        }
    }

    private CheckedMember lead(int index) {
        var next = members.get(index);
        var request = MoveLeaderRequest.newBuilder().setTargetID(next.api().memberId());
        for (var member : members) {
            if (member.api().status().isLeader()) {
                MaintenanceGrpc.newBlockingStub(member.channel()).moveLeader(request.build());
            }
        }
        await("a new leader", () -> next.api().status().isLeader());
        return next;
    }
}
