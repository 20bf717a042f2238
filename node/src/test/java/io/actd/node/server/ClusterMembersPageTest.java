package io.actd.node.server;

import static io.actd.node.server.ReadinessTest.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.management.cluster.scaladsl.ClusterHttpManagementRoutes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import spray.json.JsonParser$;
import spray.json.ParserInput;

/** {@code /cluster/members} in a cluster of three voters. */
@Tag("slow")
@Timeout(300)
class ClusterMembersPageTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final int[] peerPorts = Ports.free(4);
    private final int[] managementPorts = Ports.free(3);
    private final Actd[] members = new Actd[3];
    private final ExecutorService starter = Executors.newCachedThreadPool();

    @TempDir
    Path dir;

    @AfterEach
    void stop() {
        starter.shutdownNow();
        starter.close();
        for (var member : members) {
            if (member != null) member.close();
        }
    }

    @Test
    void membersFail_pageShowsWhatRaftHas() throws Exception {
        for (var started : List.of(start(0), start(1), start(2))) started.get();
        await(0, page -> page.get("unreachable").isEmpty() && statusOf(page, 2).equals("Up"));
        assertPekkoReadsThePage();
        assertLeaderIsThatOfRaft();
        assertLearnerThatNeverRanAndAlarmAreShown();

        members[2].close();
        await(0, page -> unreachable(page).contains(node(2)));
        members[1].close();
        members[0].close();
        assertRestartWithoutQuorumForgetsNobody();
    }

    private void assertPekkoReadsThePage() {
        var json = JsonParser$.MODULE$.apply(ParserInput.apply(get(url(0)).body()));
        var read = ClusterHttpManagementRoutes.clusterMembersFormat().read(json);
        assertEquals(node(0), read.selfNode());
        assertEquals(3, read.members().size());

        for (var address : List.of(node(1), URLEncoder.encode(node(1), UTF_8), node(1).replace("pekko://", ""))) {
            assertEquals("m1", read(url(0) + "/" + address).path("name").asText(), address);
        }
        assertEquals(404, get(url(0) + "/" + node(3)).statusCode());
    }

    /** The leader of Pekko Cluster would stay the member with the lowest address. */
    private void assertLeaderIsThatOfRaft() {
        for (int next : new int[] {1, 0}) {
            var target = Long.toUnsignedString(
                    read(url(0) + "/" + node(next)).get("nodeUid").asLong());
            await(2, page -> {
                for (int i = 0; i < 3; i++) {
                    if (members[i].isLeader()) {
                        post(i, "maintenance/transfer-leadership", "{'targetID':'" + target + "'}");
                    }
                }
                return members[next].isLeader() && page.path("leader").asText().equals(node(next));
            });
        }
    }

    private void assertLearnerThatNeverRanAndAlarmAreShown() {
        var learner = "{'isLearner':true,'peerURLs':['" + peerUrl(3) + "']}";
        var alarm = "{'action':'ACTIVATE','memberID':'255','alarm':'NOSPACE'}";
        var page = await(0, now -> {
            if (now.get("members").size() == 3) post(0, "cluster/member/add", learner);
            else post(0, "maintenance/alarm", alarm);
            return !now.get("alarms").isEmpty();
        });
        assertEquals(
                "[{\"memberId\":\"ff\",\"alarm\":\"NOSPACE\"}]",
                page.get("alarms").toString());
        assertEquals(Set.of(node(0), node(1), node(2)), voters(page));
        assertTrue(unreachable(page).contains(node(3)), page::toString);
        assertEquals(node(0), page.at("/unreachable/0/observedBy/0").asText());
        assertEquals("Joining", statusOf(page, 3));
        assertEquals(
                "[\"dc-default\",\"learner\"]",
                read(url(0) + "/" + node(3)).get("roles").toString());
    }

    private void assertRestartWithoutQuorumForgetsNobody() {
        var waitsForQuorum = start(0);
        var page = await(0, now -> now.path("members").size() == 4);
        assertFalse(waitsForQuorum.isDone());
        assertEquals(Set.of(node(1), node(2), node(3)), unreachable(page));
        assertEquals("Absent", read(url(0) + "/" + node(2)).get("gossip").asText());
        assertFalse(page.has("leader"), page::toString);
    }

    private Future<?> start(int index) {
        var cluster = IntStream.range(0, 3).mapToObj(i -> "m" + i + "=" + peerUrl(i));
        var flags = MemberFlags.of(
                "m" + index,
                dir.resolve("m" + index),
                "http://127.0.0.1:0",
                peerUrl(index),
                cluster.collect(Collectors.joining(",")));
        flags.put("listen-management-urls", "http://127.0.0.1:" + managementPorts[index]);
        flags.put("strict-reconfig-check", "false");
        return starter.submit(() -> members[index] = Actd.start(flags));
    }

    private String peerUrl(int index) {
        return "http://127.0.0.1:" + peerPorts[index];
    }

    private String node(int index) {
        return "pekko://actd@127.0.0.1:" + peerPorts[index];
    }

    private String url(int index) {
        return "http://127.0.0.1:" + managementPorts[index] + "/cluster/members";
    }

    private String statusOf(JsonNode page, int index) {
        return page.get("members")
                .valueStream()
                .filter(member -> member.get("node").asText().equals(node(index)))
                .map(member -> member.get("status").asText())
                .collect(Collectors.joining());
    }

    private static Set<String> unreachable(JsonNode page) {
        return Set.copyOf(page.get("unreachable").findValuesAsText("node"));
    }

    private static Set<String> voters(JsonNode page) {
        return page.get("voters").valueStream().map(JsonNode::asText).collect(Collectors.toSet());
    }

    private JsonNode await(int index, Predicate<JsonNode> condition) {
        return Polling.await("the page of m" + index, Duration.ofMinutes(1), () -> {
            try {
                return Optional.of(read(url(index))).filter(condition);
            } catch (CompletionException notListeningYet) {
                return Optional.empty();
            }
        });
    }

    private static JsonNode read(String url) {
        var body = get(url).body();
        return assertDoesNotThrow(() -> JSON.readTree(body));
    }

    /** Calls the API. The callers repeat it until the page shows its effect. */
    private void post(int index, String path, String json) {
        var request = HttpRequest.newBuilder(
                        URI.create(members[index].clientUrls().getFirst() + "/v3/" + path))
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        try (var http = HttpClient.newHttpClient()) {
            http.sendAsync(request.build(), HttpResponse.BodyHandlers.discarding())
                    .join();
        }
    }
}
