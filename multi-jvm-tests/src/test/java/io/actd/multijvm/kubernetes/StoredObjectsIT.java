package io.actd.multijvm.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.extension.DecodeOptions;
import io.actd.protocol.extension.DecodeRequest;
import io.actd.protocol.extension.DecodedValue;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.yaml.snakeyaml.Yaml;

/** Compares the Decode method with kubectl, for every object that a real kube-apiserver has stored. */
@Tag("slow")
class StoredObjectsIT {
    private static final String ENCRYPTED = "/registry/podtemplates/default/encrypted";

    /** The API does not serve these. */
    private static final String INTERNAL = "/registry/(ranges|masterleases|peerserverleases)/.*";

    /** The encodings of custom resources, each of which takes a start of kube-apiserver. */
    private static final List<String> ENCODINGS = TestSize.of(List.of("cbor"), List.of("json", "cbor"));

    @RegisterExtension
    final Servers servers = new Servers();

    private EtcdClient client;

    @Test
    void everyStoredObject_equalsTheOutputOfKubectl() throws IOException {
        var member = servers.start();
        var url = member.config().clientUrl();
        var encryption = "--encryption-provider-config="
                + Files.writeString(servers.newDirectory().resolve("encryption.yaml"), """
                apiVersion: apiserver.config.k8s.io/v1
                kind: EncryptionConfiguration
                resources: [{resources: [podtemplates], providers: [{aescbc: {keys: [{name: first, secret: AAAAAAAAAAAAAAAAAAAAAA==}]}}]}]
                """);
        try (var connected = EtcdClient.connect(member.endpoint(), Tools.TIMEOUT)) {
            client = connected;
            for (var encoding : ENCODINGS) {
                boolean isCbor = encoding.equals("cbor");
                var gate = "--feature-gates=CBORServingAndStorage=" + isCbor;
                try (var api = new KubeApiServer(servers.newDirectory(), url, encryption, gate)) {
                    if (encoding.equals(ENCODINGS.getFirst())) {
                        api.create(Files.readString(Tools.RESOURCES.resolve("objects.yaml")));
                    }
                    createWidget(api, encoding);
                    var widget = get("/registry/example.invalid/widgets/" + encoding);
                    assertTrue(widget.getValue().startsWith(ByteString.fromHex(isCbor ? "d9d9f7" : "7b")));
                    if (encoding.equals(ENCODINGS.getLast())) assertAllAreDecoded(api);
                }
            }
        }
    }

    private void assertAllAreDecoded(KubeApiServer api) {
        assertEquals(
                "The object is encrypted with provider aescbc v1 and key first.",
                decode(get(ENCRYPTED), false).getProblem());
        compareAll(api);
        Map.of(
                        "deployments/default/web",
                        "deployment/web",
                        "configmaps/default/texts",
                        "configmap/texts",
                        "example.invalid/widgets/cbor",
                        "widget/cbor")
                .forEach((key, name) -> assertEquals(
                        api.kubectl("get", name, "--output=yaml"),
                        decode(get("/registry/" + key), false).getYaml().toStringUtf8()));
    }

    private static void createWidget(KubeApiServer api, String name) {
        api.kubectl("wait", "--for=condition=established", "--timeout=2m", "crd", "--all");
        Await.until(
                "discovery lists widgets",
                () -> api.run("kubectl", "", "get", "widgets").exitCode() == 0);
        api.create("""
                apiVersion: example.invalid/v1
                kind: Widget
                metadata: {name: %s}
                spec: {text: "Gr\\xfc\\xdfe", list: [-1, 0.5, 0.1, 5000000000, true, {}, []]}
                """.formatted(name));
    }

    /** The server keeps writing, so each object is compared at the revision that kubectl has seen. */
    private void compareAll(KubeApiServer api) {
        var keys = new HashMap<Object, ByteString>();
        var kinds = new TreeSet<String>();
        for (var kv : client.all(0).getKvsList()) {
            var key = kv.getKey().toStringUtf8();
            if (!key.startsWith("/registry/") || key.equals(ENCRYPTED)) continue;
            var object = tree(kv);
            if (key.matches(INTERNAL)) continue;
            keys.put(metadata(object).get("uid"), kv.getKey());
            kinds.add(object.get("kind")
                    + object.get("apiVersion")
                            .toString()
                            .replaceFirst("^v1$", "")
                            .replaceFirst("(.*)/.*", ".$1"));
        }
        assertTrue(kinds.size() >= 30, kinds::toString);
        var list = parse(api.kubectl(
                "get", String.join(",", kinds), "--all-namespaces", "--show-managed-fields", "--output=yaml"));
        for (var item : (List<?>) list.get("items")) {
            var served = (Map<?, ?>) item;
            var key = keys.remove(metadata(served).get("uid"));
            if (key == null) continue; // created meanwhile
            var request = RangeRequest.newBuilder().setKey(key).setRevision(Long.parseLong((String)
                    metadata(served).get("resourceVersion")));
            var stored =
                    tree(client.call(KVGrpc.getRangeMethod(), request.build()).getKvs(0));
            // The server converts a definition from v1beta1, which it stores but no longer serves.
            if (served.get("kind").equals("CustomResourceDefinition")
                    && !served.get("apiVersion").equals(stored.get("apiVersion"))) {
                for (var field : List.of("apiVersion", "spec")) {
                    served.remove(field);
                    stored.remove(field);
                }
            }
            assertEquals(served, stored, key.toStringUtf8());
        }
        assertEquals(Map.of(), keys, "objects that were not compared");
    }

    private KeyValue get(String key) {
        return client.get(key).getKvs(0);
    }

    private DecodedValue decode(KeyValue kv, boolean everything) {
        var options = DecodeOptions.newBuilder().setShowSecrets(everything).setShowManagedFields(everything);
        return client.call(
                        ExtensionGrpc.getDecodeMethod(),
                        DecodeRequest.newBuilder()
                                .addKvs(kv)
                                .setOptions(options)
                                .build())
                .getValues(0);
    }

    private Map<?, ?> tree(KeyValue kv) {
        var decoded = decode(kv, true);
        assertTrue(decoded.getYaml().size() > 0, kv.getKey().toStringUtf8() + ": " + decoded.getProblem());
        return parse(decoded.getYaml().toStringUtf8());
    }

    private static Map<?, ?> parse(String yaml) {
        return new Yaml().load(yaml);
    }

    private static Map<?, ?> metadata(Map<?, ?> object) {
        return (Map<?, ?>) object.get("metadata");
    }
}
