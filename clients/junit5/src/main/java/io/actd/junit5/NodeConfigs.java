package io.actd.junit5;

import io.actd.client.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the file that a node gets as {@code -Dconfig.file}. System properties would not do, because they also reach
 * the actor systems of an embedded member.
 */
final class NodeConfigs {
    /** The ports of an embedded member are Artery's port plus these numbers. */
    static final int CLIENT_PORT_OFFSET = 1;

    static final int PEER_PORT_OFFSET = 2;

    private final ActdCluster cluster;
    private final List<ActdNode> nodes;
    private final String peerSecret = UUID.randomUUID().toString();

    /** @param nodes a live view, in the order of their first start */
    NodeConfigs(ActdCluster cluster, List<ActdNode> nodes) {
        this.cluster = cluster;
        this.nodes = nodes;
    }

    /** Returns the node's variables, for an application that does not read the file. */
    Map<String, String> environment(ActdNode node) {
        if (node.application().hasEmbeddedStore() || cluster.members().isEmpty()) return Map.of();
        return Map.of("ACTD_ENDPOINTS", cluster.endpoints());
    }

    /** The addresses come last, because any others would bypass the faults of the links. */
    void write(ActdNode node, Path file) throws IOException {
        var parts = List.of(
                "include classpath(\"application\")",
                tls(),
                node.application().config(node),
                artery(node),
                seedNodes(node),
                node.application().hasEmbeddedStore() ? embeddedStore(node, file.resolveSibling("secret")) : store());
        Files.writeString(file, String.join("\n", parts));
    }

    private String tls() {
        Tls tls = cluster.settings().tls();
        if (tls == null) return "actd.tls { trusted-ca = \"\", certificate = \"\", key = \"\" }";
        return "actd.tls { trusted-ca = %s, certificate = %s, key = %s }"
                .formatted(
                        quote(String.valueOf(tls.trustedCa())),
                        quote(String.valueOf(tls.certificate())),
                        quote(String.valueOf(tls.key())));
    }

    private static String artery(ActdNode node) {
        return """
                pekko.remote.artery {
                  canonical { hostname = "127.0.0.1", port = %s }
                  bind { hostname = "127.0.0.1", port = %s }
                }""".formatted(node.arteryCanonicalPort(), node.arteryBindPort());
    }

    /** A node that is its own first seed node could form a second cluster when it restarts in a partition. */
    private String seedNodes(ActdNode node) {
        var system = node.application().actorSystem();
        if (system == null) return "";
        var others = nodes.stream()
                .filter(other ->
                        other != node && system.equals(other.application().actorSystem()))
                .toList();
        var seeds = others.stream().anyMatch(ActdNode::isAlive) ? others : List.of(node);
        return "pekko.cluster.seed-nodes = "
                + list(seeds.stream().map(seed -> "pekko://" + system + "@127.0.0.1:" + seed.arteryCanonicalPort()));
    }

    private String store() {
        return cluster.members().isEmpty()
                ? ""
                : "actd.endpoints = " + list(cluster.members().stream().map(ActdMember::url));
    }

    private String embeddedStore(ActdNode node, Path secretFile) throws IOException {
        Files.writeString(secretFile, peerSecret);
        var initialMembers = nodes.stream()
                .filter(other -> other.application().hasEmbeddedStore())
                .findFirst()
                .orElseThrow()
                .startedWith();
        return """
                actd.embedded {
                  name = %s
                  initial-members = %s
                  allow-fewer-initial-members = on
                  data-dir = %s
                  peer-secret-file = %s
                  client-port-offset = %s
                  peer-port-offset = %s
                }""".formatted(
                        quote(node.name()),
                        list(initialMembers.stream()),
                        quote(node.memberDirectory().toString()),
                        quote(secretFile.toString()),
                        CLIENT_PORT_OFFSET,
                        PEER_PORT_OFFSET);
    }

    private static String list(Stream<String> values) {
        return values.map(NodeConfigs::quote).collect(Collectors.joining(", ", "[", "]"));
    }

    private static String quote(String value) {
        return '"' + value.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}
