package io.actd.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.testkit.Polling;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Each test leaves a cluster of three members broken, and the next one needs every member. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
abstract class HealingTestBase {
    @BeforeEach
    void writeThroughEveryMember(ActdCluster cluster, Store store) {
        for (var member : cluster.members()) {
            try (var client = Store.connect(Settings.of(member.url()).withTimeout(Duration.ofSeconds(30)))) {
                client.put("member", member.url());
            }
        }
        store.put("shared", "client");
    }

    @Test
    @Order(1)
    void leaderKilled_isBackForTheNextTest(ActdCluster cluster, Store store) {
        store.put("order/1", "open");
        cluster.leader().kill();
        assertEquals("open", store.get("order/1").orElseThrow().asString());
    }

    @Test
    @Order(2)
    void everyMemberAndTheClientBroken_areBackForTheNextTest(ActdCluster cluster, Store store) {
        cluster.members().get(0).kill();
        cluster.members().get(1).partition();
        cluster.members().get(2).pause();
        store.close();
    }

    @Test
    @Order(3)
    void healed_keepsData(ActdCluster cluster, Store store) throws IOException {
        assertTrue(store.get("order/1").isPresent());
        post(cluster, "auth/user/add", "{\"name\": \"root\", \"options\": {\"no_password\": true}}");
        post(cluster, "auth/user/grant", "{\"user\": \"root\", \"role\": \"root\"}");
        post(cluster, "auth/enable", "{}");
    }

    @Test
    @Order(4)
    void authenticationWasEnabled_clusterIsEmpty(Store store) {
        assertTrue(store.get("order/1").isEmpty());
    }

    @Test
    @Order(5)
    void memberRemoved_isBackForTheNextTest(ActdCluster cluster) throws IOException {
        var status = post(cluster, "maintenance/status", "{}");
        var leaderId = status.replaceFirst("(?s).*\"member_id\":\"(\\d+)\".*", "$1");
        Polling.await(
                "the cluster is healthy enough to remove a member",
                Duration.ofMinutes(2),
                Duration.ofMillis(200),
                () -> {
                    try {
                        return Optional.of(post(cluster, "cluster/member/remove", "{\"ID\": \"" + leaderId + "\"}"));
                    } catch (IOException unhealthy) {
                        return Optional.empty();
                    }
                });
    }

    @Test
    @Order(6)
    void memberWasRemoved_clusterHasThreeMembers(Store store) {
        assertEquals(3, store.cluster().members().size());
    }

    private static String post(ActdCluster cluster, String path, String json) throws IOException {
        var url = URI.create(cluster.leader().url() + "/v3/" + path).toURL();
        var connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
        connection.setRequestProperty("Connection", "close"); // a kept connection would outlive its member
        connection.setDoOutput(true);
        connection.getOutputStream().write(json.getBytes(StandardCharsets.UTF_8));
        try (var response = connection.getInputStream()) {
            return new String(response.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
