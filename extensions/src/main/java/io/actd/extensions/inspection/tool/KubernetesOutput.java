package io.actd.extensions.inspection.tool;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.inspection.kubernetes.KubernetesDecoder;
import io.actd.protocol.extension.DecodeOptions;
import io.actd.protocol.mvcc.KeyValue;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Prints Kubernetes objects as YAML, and has the options for that. It decodes in this process, so the server may be
 * etcd.
 */
public final class KubernetesOutput {
    private static final int CONTEXT_LINES = 3;

    /** Myers' algorithm takes quadratic time if all lines differ. Longer texts are printed in full. */
    private static final int MAX_COMPARED_LINES = 40_000;

    @Option(
            names = "--decode",
            description = "prints Kubernetes objects as YAML; the default, except for get and watch outside a terminal")
    @Nullable
    Boolean decode;

    @Option(names = "--show-secrets", description = "decodes, and shows the data and annotations of Kubernetes Secrets")
    boolean showSecrets;

    @Option(names = "--show-managed-fields", description = "decodes, and shows the managedFields of Kubernetes objects")
    boolean showManagedFields;

    private final ClientCommand command;

    /** Created on first use, because seeding the generator would delay every command. */
    private @Nullable ByteString fingerprintKey;

    public KubernetesOutput(ClientCommand command) {
        this.command = command;
    }

    /** For the commands of etcdctl, whose output must stay the same for scripts. */
    public void printKeyValue(KeyValue kv, boolean valueOnly) {
        if (!valueOnly) command.bytes(kv.getKey());
        if (isEnabled(Boolean.getBoolean("actd.screen"))) printValue(kv);
        else command.bytes(kv.getValue());
    }

    /** Prints a Kubernetes object as YAML, and any other value as it is. */
    public void printValue(KeyValue kv) {
        text(kv.getValue(), kv.getModRevision()).ifPresentOrElse(command::print, () -> command.bytes(kv.getValue()));
    }

    /**
     * Prints a unified diff below a heading. Returns false and prints nothing if neither value is a Kubernetes object.
     * The value of a missing key is empty.
     */
    public boolean printDiff(String heading, ByteString before, ByteString after) {
        var oldText = text(before, 0);
        var newText = text(after, 0);
        if (oldText.isEmpty() && newText.isEmpty()) return false;
        var old = oldText.orElseGet(() -> quoted(before)).lines().toList();
        var now = newText.orElseGet(() -> quoted(after)).lines().toList();
        command.println(heading);
        if (old.equals(now)) {
            command.println(
                    before.equals(after)
                            ? "# The value is the same."
                            : "# The values differ only in parts that are not shown, such as managedFields.");
        } else {
            printChangedLines(old, now);
        }
        return true;
    }

    /** Like {@link #printDiff(String, ByteString, ByteString)}, with the key as the heading. */
    public boolean printDiff(ByteString key, ByteString before, ByteString after) {
        return printDiff("=== " + GoText.quote(key), before, after);
    }

    /** Prints a unified diff of two texts, without file names. */
    public void printChangedLines(List<String> old, List<String> now) {
        if (old.isEmpty() || now.isEmpty() || old.size() + now.size() > MAX_COMPARED_LINES) {
            old.forEach(line -> command.println("-" + line));
            now.forEach(line -> command.println("+" + line));
        } else {
            var patch = DiffUtils.diff(old, now);
            var withFileNames = UnifiedDiffUtils.generateUnifiedDiff("", "", old, patch, CONTEXT_LINES);
            withFileNames.stream().skip(2).forEach(command::println);
        }
    }

    private static String quoted(ByteString value) {
        return value.isEmpty() ? "" : GoText.quote(value);
    }

    private boolean isEnabled(boolean byDefault) {
        return decode != null ? decode : showSecrets || showManagedFields || (byDefault && !command.flags().hex);
    }

    private Optional<String> text(ByteString value, long modRevision) {
        if (!isEnabled(true) || !KubernetesDecoder.mayBeObject(value)) return Optional.empty();
        var options = DecodeOptions.newBuilder()
                .setShowSecrets(showSecrets)
                .setShowManagedFields(showManagedFields)
                .setFingerprintKey(fingerprintKey());
        return new KubernetesDecoder(options.build()).decode(value, modRevision).map(decoded -> {
            if (decoded.getProblem().isEmpty()) return decoded.getYaml().toStringUtf8();
            var bytes = decoded.getSecret() && !showSecrets
                    ? "<hidden>"
                    : HexFormat.of().formatHex(value.toByteArray());
            return "# " + decoded.getProblem() + "\n" + bytes + "\n";
        });
    }

    private ByteString fingerprintKey() {
        if (fingerprintKey == null) {
            fingerprintKey = ByteString.copyFromUtf8(UUID.randomUUID().toString());
        }
        return fingerprintKey;
    }
}
