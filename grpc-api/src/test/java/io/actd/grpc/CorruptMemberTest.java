package io.actd.grpc;

import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.environment.Clock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CorruptMemberTest {
    private static final String CORRUPT = "etcdserver: the data of this member is corrupt";

    private static HttpResponse<String> get(TestServer server, String path) throws Exception {
        try (var client = HttpClient.newHttpClient()) {
            var uri = URI.create("http://127.0.0.1:" + server.port() + path);
            return client.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
        }
    }

    @Test
    void storeIsCorrupt_onlyStatusAndHealthAreServed(@TempDir Path dir) throws Exception {
        try (var server = TestServer.start(dir)) {
            var calls = new TestCalls(server);
            calls.put("k", "v");
            var events = new ReceivedResponses<WatchRequest, WatchResponse>();
            var watch = StreamCallsTest.watch(server.channel(), events);
            watch.onNext(StreamCallsTest.create("k"));
            assertTrue(events.next().getCreated());
            server.member().state().maintenance().markCorrupt("a test says so");
            assertEquals("UNAVAILABLE " + CORRUPT, errorOf(() -> calls.get("k")));
            assertEquals("UNAVAILABLE " + CORRUPT, errorOf(() -> calls.put("k", "w")));
            assertEquals("UNAVAILABLE " + CORRUPT, events.status());
            var status = server.call(
                    "etcdserverpb.Maintenance/Status",
                    StatusRequest.getDefaultInstance(),
                    StatusResponse.getDefaultInstance());
            assertEquals(CORRUPT, status.getErrors(0));
            var health = get(server, "/health");
            assertEquals(503, health.statusCode());
            assertEquals("{\"health\":\"false\",\"reason\":\"ALARM CORRUPT\"}\n", health.body());
            assertEquals(503, get(server, "/readyz/data_corruption").statusCode());
        }
    }

    /** A failed liveness probe would restart the member each time that it loads a large snapshot. */
    @Test
    void keyIndexFreedForASnapshot_memberIsAliveButNotReady(@TempDir Path dir) throws Exception {
        try (var server = TestServer.start(dir, Clock.system(), FaultInjectingMember::new)) {
            var calls = new TestCalls(server);
            calls.put("k", "v");
            server.member().state().store().releaseIndex();
            assertEquals("UNAVAILABLE " + EtcdError.INSTALLING_SNAPSHOT.text(), errorOf(() -> calls.get("k")));
            assertEquals(200, get(server, "/livez").statusCode());
            assertEquals(503, get(server, "/readyz").statusCode());
        }
    }

    @Test
    void storeIsCorrupt_watchThatAskedIsToldItsProgress(@TempDir Path dir) throws Exception { // spec W-38
        try (var server = TestServer.start(dir)) {
            var events = new ReceivedResponses<WatchRequest, WatchResponse>();
            var create = StreamCallsTest.create("quiet").toBuilder();
            create.getCreateRequestBuilder().setProgressNotify(true);
            StreamCallsTest.watch(server.channel(), events).onNext(create.build());
            assertTrue(events.next().getCreated());
            new TestCalls(server).put("other", "v");

            server.member().state().maintenance().markCorrupt("a test says so");

            assertEquals(2, events.next().getHeader().getRevision());
            assertEquals("UNAVAILABLE " + CORRUPT, events.status());
        }
    }
}
