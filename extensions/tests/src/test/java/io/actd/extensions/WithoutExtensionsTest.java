package io.actd.extensions;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.node.config.NodeConfig;
import io.actd.node.server.Node;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member with an empty list of extensions. The recorded etcd scenarios in {@code grpc-api} also run on such members.
 */
class WithoutExtensionsTest {
    @Test
    void restartedMember_keepsItsKeysAndServesNoExtension(@TempDir Path dir) throws Exception {
        int port = Ports.free();
        var flags = MemberFlags.of("default", dir, "http://127.0.0.1:" + port, "http://127.0.0.1:" + Ports.free());
        var key = copyFromUtf8("key");
        for (int start = 1; start <= 2; start++) {
            var node = Node.start(NodeConfig.parse(flags, List.of()), new Failpoints(), (exit, reason) -> {});
            var channel = NettyChannelBuilder.forAddress("127.0.0.1", port)
                    .usePlaintext()
                    .build();
            try {
                var kv = KVGrpc.newBlockingStub(channel);
                kv.put(PutRequest.newBuilder().setKey(key).build());
                assertEquals(
                        start,
                        kv.range(RangeRequest.newBuilder().setKey(key).build())
                                .getKvs(0)
                                .getVersion());
                var failure = assertThrows(StatusRuntimeException.class, () -> ExtensionGrpc.newBlockingStub(channel)
                        .quotaList(QuotaListRequest.getDefaultInstance()));
                assertEquals(Status.Code.UNIMPLEMENTED, failure.getStatus().getCode());
            } finally {
                channel.shutdownNow();
                node.stop();
            }
        }
    }

    @Test
    void flagOfAnExtension_isUnknown() {
        var failure =
                assertThrows(IllegalArgumentException.class, () -> NodeConfig.parse(Map.of("voters", "3"), List.of()));
        assertEquals("flag provided but not defined: -voters", failure.getMessage());
    }
}
