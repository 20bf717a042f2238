package io.actd.multijvm.badinput;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ServerProcess;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Malformed calls that must not disturb other calls on their connection, which a proxy may share between clients. */
final class MalformedCalls {
    private static final String RANGE = "/etcdserverpb.KV/Range";
    private static final byte[] CANCEL = {0, 0, 0, 8};

    private MalformedCalls() {}

    /** A malformed call. */
    record MalformedCall(String name, Sender sender) {
        interface Sender {
            void send(RawHttp2 connection, int stream);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    static List<MalformedCall> all() {
        return List.of(
                withField("x-long", "v".repeat(100_000)),
                withField("x-" + "n".repeat(5_000), "v"),
                withField("X-Capital", "v"),
                withField("x-control", "a\u0000b"),
                withField("connection", "close"),
                withField("te", "gzip"),
                withField("content-length", "many"),
                withField(":method", "BREW"),
                withField(":method", "HEAD"),
                withField(":path", ""),
                withField(":path", "/a b/%zz?%zz"),
                withField(":authority", "a b"),
                withField("content-type", "///"),
                withField("grpc-timeout", "soon"),
                new MalformedCall("many fields", (connection, stream) -> {
                    List<String> fields = new ArrayList<>(call());
                    for (int i = 0; i < 1_000; i++) fields.addAll(List.of("x-" + i, "v"));
                    connection.headers(stream, fields.toArray(String[]::new)).frame(0, 1, stream, range());
                }),
                new MalformedCall("trailers", (connection, stream) -> connection
                        .headers(stream, call().toArray(String[]::new))
                        .frame(RawHttp2.DATA, 0, stream, range())
                        .frame(RawHttp2.HEADERS, RawHttp2.END_STREAM | RawHttp2.END_HEADERS, stream, new byte[0])),
                new MalformedCall("data behind the end", (connection, stream) -> connection
                        .headers(stream, call().toArray(String[]::new))
                        .frame(RawHttp2.DATA, RawHttp2.END_STREAM, stream, range())
                        .frame(RawHttp2.DATA, RawHttp2.END_STREAM, stream, range())),
                new MalformedCall("cancelled amid its message", (connection, stream) -> connection
                        .headers(stream, call().toArray(String[]::new))
                        .frame(RawHttp2.DATA, 0, stream, Arrays.copyOf(range(), 6))
                        .frame(RawHttp2.RST_STREAM, 0, stream, CANCEL)
                        .frame(RawHttp2.DATA, RawHttp2.END_STREAM, stream, range())));
    }

    private static MalformedCall withField(String name, String value) {
        List<String> fields = new ArrayList<>(call());
        int at = fields.indexOf(name);
        if (at >= 0) fields.set(at + 1, value);
        else fields.addAll(List.of(name, value));
        var shown =
                name.substring(0, Math.min(name.length(), 20)) + "=" + value.substring(0, Math.min(value.length(), 20));
        return new MalformedCall(shown.replace('\0', '0'), (connection, stream) -> connection
                .headers(stream, fields.toArray(String[]::new))
                .frame(RawHttp2.DATA, RawHttp2.END_STREAM, stream, range()));
    }

    private static List<String> call() {
        return List.of(
                ":method",
                "POST",
                ":scheme",
                "http",
                ":path",
                RANGE,
                ":authority",
                "x",
                "content-type",
                "application/grpc");
    }

    private static byte[] range() {
        return message(
                RangeRequest.newBuilder().setKey(EtcdClient.bytes("neighbour")).build());
    }

    private static byte[] message(Message message) {
        byte[] bytes = message.toByteArray();
        return RawHttp2.grpcFrame(0, bytes.length, bytes);
    }

    static void assertOtherStreamsAreServed(ServerProcess server, MalformedCall malformed) {
        var create = WatchCreateRequest.newBuilder().setKey(EtcdClient.bytes("watched"));
        try (RawHttp2 connection = RawHttp2.connect(server.endpoint()).sendPreface();
                EtcdClient other = server.connect()) {
            other.put("neighbour", "the next call is served");
            connection
                    .call(1, "/etcdserverpb.Watch/Watch", "application/grpc")
                    .frame(
                            RawHttp2.DATA,
                            0,
                            1,
                            message(WatchRequest.newBuilder()
                                    .setCreateRequest(create)
                                    .build()));
            connection.readUntil("\u0018\u0001"); // created

            malformed.sender().send(connection, 3);
            connection.call(5, RANGE, "application/grpc").frame(RawHttp2.DATA, RawHttp2.END_STREAM, 5, range());
            assertTrue(connection.readUntil("the next call is served"), "the next call is not served");
            other.put("watched", "the watch lives on");
            assertTrue(connection.readUntil("the watch lives on"), "the watch has ended");
        }
    }
}
