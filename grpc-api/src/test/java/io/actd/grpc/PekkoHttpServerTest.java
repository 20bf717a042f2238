package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.settings.ServerSettings;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The API does not depend on Netty: an unmodified pekko-http server can serve it. */
@Timeout(60)
class PekkoHttpServerTest {
    @Test
    void stockServer_servesUnaryCallsStreamsAndJson(@TempDir Path dir) throws Exception {
        try (var member = TestServer.start(dir);
                var http = HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .build()) {
            var defaults = ServerSettings.create(member.system().classicSystem());
            int port = Http.get(member.system())
                    .newServerAt("127.0.0.1", 0)
                    .withSettings(defaults.withEnableHttp2(true))
                    .bind(member.api().handler(TrafficType.ALL)::apply)
                    .toCompletableFuture()
                    .get()
                    .localAddress()
                    .getPort();
            var channel = NettyChannelBuilder.forAddress("127.0.0.1", port)
                    .usePlaintext()
                    .build();
            try {
                var events = new ReceivedResponses<WatchRequest, WatchResponse>();
                StreamCallsTest.watch(channel, events).onNext(StreamCallsTest.create("k"));
                assertTrue(events.next().getCreated());

                var put = PutRequest.newBuilder()
                        .setKey(bytes("k"))
                        .setValue(bytes("v"))
                        .build();
                var method = TestServer.unary("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
                ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, put);
                assertEquals(put.getValue(), events.next().getEvents(0).getKv().getValue());

                var range = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v3/kv/range"))
                        .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"aw==\"}"))
                        .build();
                var json =
                        http.send(range, HttpResponse.BodyHandlers.ofString()).body();
                assertTrue(json.contains("\"value\":\"dg==\""), json);
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
