package io.actd.extensions.inspection.kubernetes;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.protobuf.ByteString;
import io.actd.fuzzing.FuzzTarget;
import io.actd.protocol.extension.DecodeOptions;
import io.actd.testkit.StoredObjects;
import java.io.StringReader;
import java.util.List;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.Yaml;

/** An input is a stored value. It has either a problem, or YAML that parses and is safe for a terminal. */
class KubernetesFuzzTest extends FuzzTarget {
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\n\t]]");
    private static final List<DecodeOptions> OPTIONS = List.of(
            DecodeOptions.newBuilder()
                    .setFingerprintKey(ByteString.copyFromUtf8("a"))
                    .build(),
            DecodeOptions.newBuilder()
                    .setShowSecrets(true)
                    .setShowManagedFields(true)
                    .build());

    @Override
    protected List<byte[]> seeds() {
        return List.of(
                StoredObjects.deployment(1, "web").toByteArray(),
                StoredObjects.secret("hunter").toByteArray(),
                StoredObjects.podWithEmptyContainers(3).toByteArray(),
                bytes(
                        "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{},\"data\":{\"a\":[1.5e3,null,true,\"b\\nc\"]}}"),
                bytes("\331\331\367\244JapiVersionBv1DkindFSecretHmetadata\240Ddata\241Hpassword\326Fhunter"));
    }

    @Override
    protected boolean accepts(byte[] input) {
        boolean hasYaml = true;
        for (var options : OPTIONS) {
            var decoded = new KubernetesDecoder(options)
                    .decode(ByteString.copyFrom(input), 1)
                    .orElse(null);
            if (decoded == null) return false;
            var yaml = decoded.getYaml().toStringUtf8();
            assertNotEquals(yaml.isEmpty(), decoded.getProblem().isEmpty());
            assertFalse(
                    CONTROL.matcher(yaml + decoded.getSummary() + decoded.getProblem())
                            .find(),
                    yaml);
            new Yaml().parse(new StringReader(yaml)).forEach(event -> {});
            hasYaml &= !yaml.isEmpty();
        }
        return hasYaml;
    }
}
