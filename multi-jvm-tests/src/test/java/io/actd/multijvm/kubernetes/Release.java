package io.actd.multijvm.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The Helm release {@code actd} in a namespace of its own. Stands in for what the test cluster lacks: the workload controllers, the
 * scheduler, DNS (with a hosts file) and cert-manager. Each pod gets a new loopback address.
 */
final class Release implements AutoCloseable {
    private final KubeApiServer api;
    private final String namespace;
    private final Path directory;
    private final Map<String, LocalPod> pods = new TreeMap<>();
    private final Map<String, String> memberAddresses = new TreeMap<>();
    private List<JsonNode> objects = List.of();

    Release(KubeApiServer api, String namespace, Path directory) {
        this.api = api;
        this.namespace = namespace;
        this.directory = directory;
        api.create("""
                apiVersion: v1
                kind: Namespace
                metadata: {name: %s, labels: {pod-security.kubernetes.io/enforce: restricted}}
                """.formatted(namespace));
        kubectl("create", "configmap", "kube-root-ca.crt", "--from-file=" + api.caFile());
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

    /** Creates the Secret of each Certificate, with a CA of its own. */
    void issueCertificates() throws IOException {
        for (var name : List.of("actd-client", "actd-peer")) {
            var spec = object("Certificate", name).path("spec");
            var files = Files.createTempDirectory(directory, name);
            new TestCa(files, "ca.crt")
                    .issue(
                            "tls",
                            name,
                            spec.path("dnsNames")
                                    .valueStream()
                                    .map(JsonNode::asText)
                                    .toArray(String[]::new));
            kubectl("create", "secret", "generic", spec.path("secretName").asText(), "--from-file=" + files);
        }
        readObjects();
    }

    /** Starts the member with this ordinal on the node of that number, in place of an earlier pod. */
    LocalPod startMember(int ordinal) throws IOException {
        var name = "actd-" + ordinal;
        var spec = object("StatefulSet", "actd").path("spec");
        ObjectNode template = spec.path("template").deepCopy();
        var claim = spec.at("/volumeClaimTemplates/0/metadata/name").asText();
        template.withArray("/spec/volumes")
                .addObject()
                .put("name", claim)
                .putObject("persistentVolumeClaim")
                .put("claimName", claim + "-" + name);
        var address = newAddress();
        memberAddresses.put(name, address);
        writeHosts(spec.path("serviceName").asText());
        return start(name, template, ordinal, address);
    }

    /** Starts a pod of a Deployment or a Job. */
    LocalPod start(String kind, String namePattern) throws IOException {
        var owner = object(kind, namePattern);
        return start(
                owner.at("/metadata/name").asText(), owner.at("/spec/template").deepCopy(), 0, newAddress());
    }

    private LocalPod start(String name, ObjectNode pod, int node, String address) throws IOException {
        pod.put("apiVersion", "v1").put("kind", "Pod");
        pod.withObject("/metadata").put("name", name).put("namespace", namespace);
        pod.withObject("/spec").put("nodeName", "node-" + node);
        var admitted = Tools.output(api.run(
                "kubectl",
                pod.toString(),
                "create",
                "--filename=-",
                "--dry-run=server",
                "--validate=false",
                "--output=json"));
        var earlier = pods.remove(name);
        if (earlier != null) earlier.process().close();
        var environment = Map.of(
                "KUBERNETES_SERVICE_HOST",
                "127.0.0.1",
                "KUBERNETES_SERVICE_PORT",
                String.valueOf(api.port()),
                "ETCDCTL_DIAL_TIMEOUT",
                "30s",
                "ETCDCTL_COMMAND_TIMEOUT",
                "60s",
                "ACTD_JAVA_OPTS",
                "-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=" + directory.resolve("hosts"));
        var started = new LocalPod(
                this, Tools.json(admitted), address, environment, Files.createTempDirectory(directory, name));
        pods.put(name, started);
        return started;
    }

    /** The chart's ports are fixed, so the address is derived from a number that no other test has. */
    private static String newAddress() {
        int unique = Ports.free();
        return "127.%d.%d.1".formatted(unique >> 8, unique & 0xff);
    }

    private void writeHosts(String headlessService) throws IOException {
        var suffix = "." + namespace + ".svc.cluster.local";
        var hosts =
                new StringBuilder("127.0.0.1 localhost\n" + memberAddresses.get("actd-0") + " actd" + suffix + "\n");
        if (object("Service", headlessService)
                .at("/spec/publishNotReadyAddresses")
                .asBoolean()) {
            var domain = headlessService + suffix;
            memberAddresses.forEach(
                    (name, address) -> hosts.append(address + " " + name + "." + domain + " " + domain + "\n"));
        }
        Files.move(
                Files.writeString(directory.resolve("hosts.new"), hosts),
                directory.resolve("hosts"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    /** The directory of a PersistentVolumeClaim. */
    Path volume(String claim) throws IOException {
        return Files.createDirectories(directory.resolve(claim));
    }

    void killPods() {
        pods.values().forEach(pod -> pod.process().close());
    }

    @Override
    public void close() {
        killPods();
    }
}
