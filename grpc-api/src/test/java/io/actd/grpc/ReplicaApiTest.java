package io.actd.grpc;

import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberAddResponse;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.statemachine.cluster.ConfChangeRules;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What clients see of a learner that is a replica. */
class ReplicaApiTest {
    private TestServer server;
    private TestCalls calls;
    private FaultInjectingMember replica;

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir, TestApiConfig.defaults("3.6.0"), ApiMetrics.NONE, 2L << 30, api -> {
            replica = new FaultInjectingMember(api);
            return replica;
        });
        server.awaitFeatures();
        calls = new TestCalls(server);
        var add = MemberAddRequest.newBuilder()
                .addPeerURLs("http://127.0.0.1:1")
                .setIsLearner(true)
                .build();
        var added = server.call("etcdserverpb.Cluster/MemberAdd", add, MemberAddResponse.getDefaultInstance());
        replica.state().members().setRules(new ConfChangeRules() {
            @Override
            public boolean hasReplicas() {
                return true;
            }
        });
        replica.impersonate(added.getMember().getID());
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    private HttpResponse<String> get(String path) throws Exception {
        try (var client = HttpClient.newHttpClient()) {
            var uri = URI.create("http://127.0.0.1:" + server.port() + path);
            return client.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
        }
    }

    private StatusResponse status() {
        return server.call(
                "etcdserverpb.Maintenance/Status",
                StatusRequest.getDefaultInstance(),
                StatusResponse.getDefaultInstance());
    }

    private ReceivedResponses<WatchRequest, WatchResponse> watch() throws Exception {
        var events = new ReceivedResponses<WatchRequest, WatchResponse>();
        StreamCallsTest.watch(server.channel(), events).onNext(StreamCallsTest.create("k"));
        assertTrue(events.next().getCreated());
        return events;
    }

    @Test
    void replica_reportsLearnerButServesLikeVoter() throws Exception {
        var events = watch();
        calls.put("k", "v");
        assertEquals(1, events.next().getEventsCount());
        assertEquals(1, calls.get("k").getCount());
        assertEquals(200, get("/readyz").statusCode());
        assertTrue(status().getIsLearner());
    }

    @Test
    void outOfSpace_endsIdleStreamsAndIsLiveButNotReady() throws Exception {
        var events = watch();
        replica.runOutOfSpace();
        var error = EtcdError.MEMBER_NO_SPACE.text();
        assertEquals("UNAVAILABLE " + error, events.status());
        assertEquals("UNAVAILABLE " + error, errorOf(() -> calls.get("k")));
        assertEquals(List.of(error), status().getErrorsList());
        assertTrue(get("/readyz").body().contains("[-]fitness failed: its heap is full"));
        assertEquals(503, get("/health").statusCode());
        assertEquals(200, get("/livez").statusCode());
    }
}
