package io.actd.multijvm.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.actd.multijvm.server.ExternalCommand;
import java.util.List;
import java.util.stream.Stream;

/** The Helm release {@code actd} in a namespace of its own. No pod runs, because the API server has no controllers. */
final class Release {
    private final KubeApiServer api;
    private final String namespace;
    private List<JsonNode> objects = List.of();

    Release(KubeApiServer api, String namespace) {
        this.api = api;
        this.namespace = namespace;
        api.create("""
                apiVersion: v1
                kind: Namespace
                metadata: {name: %s, labels: {pod-security.kubernetes.io/enforce: restricted}}
                """.formatted(namespace));
    }

    /** Installs or upgrades the release, and keeps the earlier values. */
    void upgrade(String... arguments) {
        Tools.output(tryUpgrade(arguments));
        readObjects();
    }

    ExternalCommand.Result tryUpgrade(String... arguments) {
        var upgrade = Stream.of(
                "upgrade",
                "actd",
                Tools.CHART.toString(),
                "--install",
                "--reset-then-reuse-values",
                "--namespace=" + namespace,
                Tools.IMAGE);
        return api.run("helm", "", Stream.concat(upgrade, Stream.of(arguments)).toArray(String[]::new));
    }

    String kubectl(String... arguments) {
        return api.kubectl(Stream.concat(Stream.of("--namespace=" + namespace), Stream.of(arguments))
                .toArray(String[]::new));
    }

    /** Returns the notes that Helm prints after an installation. */
    String notes() {
        return Tools.output(api.run("helm", "", "get", "notes", "actd", "--namespace=" + namespace));
    }

    private void readObjects() {
        var kinds = "statefulsets,deployments,jobs,services,secrets,configmaps,persistentvolumeclaims,certificates";
        objects = Tools.json(kubectl("get", kinds, "--output=json"))
                .path("items")
                .valueStream()
                .toList();
    }

    /** Returns the only object of this kind whose name matches, as of the last upgrade. */
    JsonNode object(String kind, String namePattern) {
        var found = objects.stream()
                .filter(object -> object.path("kind").asText().equals(kind)
                        && object.at("/metadata/name").asText().matches(namePattern))
                .toList();
        if (found.size() != 1) throw new AssertionError(found.size() + " of " + kind + " " + namePattern);
        return found.getFirst();
    }
}
