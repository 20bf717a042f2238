package io.actd.multijvm.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.testkit.ExternalMember;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs a pod's init containers and its container as local processes. Commands and variables are those of the pod, except that mount
 * paths become local directories, and 0.0.0.0 becomes the pod's address.
 */
final class LocalPod {
    private static final Pattern VARIABLE = Pattern.compile("\\$\\((\\w+)\\)");

    private final Release release;
    private final JsonNode pod;
    private final JsonNode container;
    private final String address;
    private final Map<String, String> baseEnvironment;
    private final Map<String, Path> volumes = new HashMap<>();
    private final ExternalMember process;

    LocalPod(Release release, JsonNode pod, String address, Map<String, String> baseEnvironment, Path directory)
            throws IOException {
        this.release = release;
        this.pod = pod;
        this.container = pod.at("/spec/containers/0");
        this.address = address;
        this.baseEnvironment = baseEnvironment;
        for (var volume : pod.at("/spec/volumes")) {
            var name = volume.path("name").asText();
            var claim = volume.at("/persistentVolumeClaim/claimName").asText();
            var files = claim.isEmpty() ? Files.createDirectory(directory.resolve(name)) : release.volume(claim);
            fill(files, volume);
            volumes.put(name, files);
        }
        for (var init : pod.at("/spec/initContainers"))
            Tools.output(ExternalCommand.run(command(init), environment(init), ""));
        process = new ExternalMember(command(container), environment(container), directory.resolve("log"));
    }

    private void fill(Path files, JsonNode source) throws IOException {
        var content = new HashMap<String, String>();
        if (source.has("secret")) content.putAll(data("Secret", source.at("/secret/secretName")));
        if (source.has("configMap")) content.putAll(data("ConfigMap", source.at("/configMap/name")));
        if (source.has("serviceAccountToken"))
            content.put(
                    source.at("/serviceAccountToken/path").asText(),
                    release.kubectl(
                            "create",
                            "token",
                            pod.at("/spec/serviceAccountName").asText()));
        for (var file : content.entrySet()) Files.writeString(files.resolve(file.getKey()), file.getValue());
        for (var projected : source.at("/projected/sources")) fill(files, projected);
    }

    private Map<String, String> data(String kind, JsonNode name) {
        var data = new HashMap<String, String>();
        release.object(kind, name.asText()).path("data").forEachEntry((key, value) -> data.put(key, value.asText()));
        if (kind.equals("Secret"))
            data.replaceAll((key, value) -> new String(Base64.getDecoder().decode(value), StandardCharsets.UTF_8));
        return data;
    }

    private Map<String, String> environment(JsonNode of) {
        var variables = new HashMap<>(baseEnvironment);
        var actd = Path.of(ServerUnderTest.ACTD.command().getFirst()).toAbsolutePath();
        variables.put("PATH", actd.getParent() + ":" + System.getenv("PATH"));
        for (var source : of.path("envFrom"))
            variables.putAll(
                    source.has("secretRef")
                            ? data("Secret", source.at("/secretRef/name"))
                            : data("ConfigMap", source.at("/configMapRef/name")));
        for (var variable : of.path("env")) {
            var value = VARIABLE.matcher(localize(of, variable.path("value").asText()))
                    .replaceAll(reference ->
                            Matcher.quoteReplacement(variables.getOrDefault(reference.group(1), reference.group())));
            variables.put(
                    variable.path("name").asText(),
                    variable.has("valueFrom") ? valueFrom(variable.path("valueFrom")) : value);
        }
        return variables;
    }

    private String valueFrom(JsonNode source) {
        if (source.has("secretKeyRef"))
            return Objects.requireNonNull(data("Secret", source.at("/secretKeyRef/name"))
                    .get(source.at("/secretKeyRef/key").asText()));
        var fieldAndKey = source.at("/fieldRef/fieldPath").asText().split("\\['|']", -1);
        var field = pod.at("/" + fieldAndKey[0].replace('.', '/'));
        return (fieldAndKey.length == 1 ? field : field.path(fieldAndKey[1])).asText();
    }

    /** env looks the program up on the container's PATH. */
    private List<String> command(JsonNode of) {
        var words =
                Stream.concat(of.path("command").valueStream(), of.path("args").valueStream());
        return Stream.concat(Stream.of("env"), words.map(word -> localize(of, word.asText())))
                .toList();
    }

    private String localize(JsonNode of, String text) {
        var mounts = new HashMap<String, Path>();
        for (var mount : of.path("volumeMounts"))
            mounts.put(
                    mount.path("mountPath").asText(),
                    volumes.get(mount.path("name").asText()));
        return Pattern.compile("(?<![\\w/])(" + String.join("|", mounts.keySet()) + ")\\b")
                .matcher(text.replace("0.0.0.0", address))
                .replaceAll(path -> Matcher.quoteReplacement(String.valueOf(mounts.get(path.group()))));
    }

    ExternalMember process() {
        return process;
    }

    /** Runs a shell command as {@code kubectl exec} does. */
    ExternalCommand.Result exec(String script) {
        return ExternalCommand.run(List.of("sh", "-c", localize(container, script)), environment(container), "");
    }

    /** Returns {@code HOST:PORT} for a named port. */
    String endpoint(String portName) {
        return address + ":"
                + container
                        .path("ports")
                        .valueStream()
                        .filter(port -> port.path("name").asText().equals(portName))
                        .findAny()
                        .orElseThrow()
                        .path("containerPort");
    }

    /** Sends the request of a probe, such as {@code livenessProbe}. */
    boolean passes(String probe) {
        var request = container.path(probe).path("httpGet");
        return Tools.get("http://" + endpoint(request.path("port").asText())
                        + request.path("path").asText())
                .isPresent();
    }

    LocalPod await(String probe) {
        Tools.await(probe + " of " + pod.at("/metadata/name"), process, () -> passes(probe));
        return this;
    }

    void awaitMetric(String name, int value) {
        var sample = Pattern.compile("(?m)^" + name + " " + value + "(\\.0)?$").asPredicate();
        Tools.await(name + " is " + value, process, () -> Tools.get("http://" + endpoint("metrics") + "/metrics")
                .filter(sample)
                .isPresent());
    }

    /** Waits for exit status 0, and returns the output. */
    String awaitSuccess() {
        Await.until(pod.at("/metadata/name") + " has completed", () -> !process.isAlive());
        var output = String.join("\n", process.log().all());
        assertEquals(0, process.awaitExit(), output);
        return output;
    }
}
