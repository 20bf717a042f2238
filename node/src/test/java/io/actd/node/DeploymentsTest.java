package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.io.Resources;
import com.google.protobuf.ByteString;
import io.actd.node.config.ConfigValidator;
import io.actd.node.config.NodeConfig;
import io.actd.node.flag.CommandLine;
import io.actd.node.flag.FlagTable;
import io.actd.node.log.LogSettings;
import io.actd.node.server.Node;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Starts members with the settings that Kubernetes distributions generate for etcd (spec OP-120). A resource in
 * {@code deployments} is a configuration file, or has one flag or environment variable per line.
 */
class DeploymentsTest {
    private final List<String> args = new ArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private final int clientPort = Ports.free();

    @TempDir
    Path dir;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "kubeadm.flags",
                "k3s.yaml",
                "rke2.yaml",
                "talos.flags",
                "kubespray.flags",
                "openshift.flags",
                "bitnami.flags"
            })
    @Tag("slow")
    void generatedSettings_startAndRestartAMember(String deployment) throws Exception {
        var ca = new TestCa(dir, "ca.crt");
        for (var name : List.of("server", "peer", "client")) ca.issue(name, name, "localhost", "127.0.0.1");
        if (load(deployment).contains("jwt.key")) {
            ca.issue("jwt", "jwt", Duration.ofDays(1), TestCa.keys("RSA", 2048), false);
        }
        assertEquals(2, startAndPut());
        assertEquals(3, startAndPut());
    }

    /** Fills in the placeholders, sets the arguments and variables, and returns the text. */
    private String load(String deployment) throws Exception {
        var text = Resources.toString(getClass().getResource("deployments/" + deployment), StandardCharsets.UTF_8)
                .replace("$DIR", dir.toString())
                .replace("$CLIENT", "127.0.0.1:" + clientPort);
        for (var port : List.of("$PEER", "$HTTP", "$METRICS")) text = text.replace(port, "127.0.0.1:" + Ports.free());
        if (deployment.endsWith(".yaml")) {
            args.add("--config-file=" + Files.writeString(dir.resolve(deployment), text));
            return text;
        }
        for (var line : text.lines().toList()) {
            if (line.startsWith("--")) args.add(line);
            else if (!line.startsWith("#")) environment.put(line.split("=", 2)[0], line.split("=", 2)[1]);
        }
        return text;
    }

    /** Starts a member as {@link Main} does, puts a key with a client certificate, and returns the revision. */
    private long startAndPut() throws Exception {
        var table = FlagTable.load();
        var settings = Main.applyFileOrEnvironment(table, CommandLine.parse(table, args), environment);
        LogSettings.from(settings);
        ConfigValidator.check(settings);
        var credentials = TlsChannelCredentials.newBuilder()
                .trustManager(dir.resolve("ca.crt").toFile())
                .keyManager(
                        dir.resolve("client.crt").toFile(),
                        dir.resolve("client.key").toFile())
                .build();
        var node = Node.start(NodeConfig.of(settings), new Failpoints(), (exit, reason) -> {});
        var channel = NettyChannelBuilder.forAddress("127.0.0.1", clientPort, credentials)
                .build();
        try {
            return KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .put(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("k"))
                            .build())
                    .getHeader()
                    .getRevision();
        } finally {
            channel.shutdownNow();
            node.stop();
        }
    }
}
