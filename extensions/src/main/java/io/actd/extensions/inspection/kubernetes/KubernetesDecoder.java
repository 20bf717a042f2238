package io.actd.extensions.inspection.kubernetes;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.protobuf.ByteString;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.extension.DecodeOptions;
import io.actd.protocol.extension.DecodedValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.util.Optional;
import java.util.regex.Pattern;

/** Decodes the values that kube-apiserver stores (docs/how-to/kubernetes-objects.md). Not thread-safe. */
public final class KubernetesDecoder {
    /** The most heap that one value may take. It suffices for about 100 000 fields. */
    static final long MAX_HEAP_BYTES = 16 << 20;

    /** kube-apiserver accepts no larger request. */
    private static final int MAX_VALUE_BYTES = 3 << 20;

    private static final int MIN_HEAP_BYTES = 64 << 10;
    private static final int MAX_EXPANSION = 256;
    private static final int MAX_SUMMARY_CHARS = 400;
    private static final ByteString PROTOBUF_PREFIX = ByteString.copyFromUtf8("k8s\0");
    private static final ByteString ENCRYPTED_PREFIX = ByteString.copyFromUtf8("k8s:enc:");
    private static final Pattern ENCRYPTION = Pattern.compile("k8s:enc:(\\w+):(v\\d+):([^:]*):");

    private final DecodeOptions options;
    private final MemoryBudgets.Reservation memory;
    private long workBytes;

    /** Creates a decoder for a process without memory budgets. */
    public KubernetesDecoder(DecodeOptions options) {
        this(options, MemoryBudgets.unlimited().reserve());
    }

    /**
     * Creates a decoder, without loading any definitions yet.
     *
     * @param memory grows to what the largest value takes. A value that needs more than half of its budget is too
     *     large.
     */
    public KubernetesDecoder(DecodeOptions options, MemoryBudgets.Reservation memory) {
        this.options = options;
        this.memory = memory;
    }

    /** Returns the heap that all values so far have taken, which is also a measure of the time. */
    public long workBytes() {
        return workBytes;
    }

    /**
     * Returns the YAML of a value or the reason why there is none; empty if the value is not from Kubernetes.
     *
     * @param modRevision becomes the {@code resourceVersion}, which is not stored; 0 for none
     * @throws io.actd.protocol.RequestException if the reservation cannot grow now
     */
    public Optional<DecodedValue> decode(ByteString value, long modRevision) {
        if (!mayBeObject(value)) return Optional.empty();
        if (value.startsWith(ENCRYPTED_PREFIX)) return Optional.of(encrypted(value));
        boolean protobuf = value.startsWith(PROTOBUF_PREFIX);
        long maxBytes = Math.min(MAX_HEAP_BYTES, memory.limitBytes() / 2);
        var budget =
                new DecodingBudget(Math.min(maxBytes, MIN_HEAP_BYTES + (long) MAX_EXPANSION * value.size()), memory);
        var decoded = DecodedValue.newBuilder().setSummary("Unknown kind");
        try {
            if (value.size() > MAX_VALUE_BYTES) throw new DecodingBudget.ExceededException();
            budget.chargeAttempt();
            var tree = protobuf ? readProtobuf(value, budget, decoded) : JsonReader.read(value, budget, 0);
            if (!(tree instanceof Fields object)
                    || object.text("apiVersion").isEmpty()
                    || object.text("kind").isEmpty()) {
                return Optional.empty();
            }
            decoded.setSummary(summary(object)).setSecret(object.text("kind").equals("Secret"));
            if (decoded.getSecret() && !options.getShowSecrets()) Secrets.hide(object, options.getFingerprintKey());
            var metadata = object.object("metadata");
            if (!options.getShowManagedFields()) metadata.remove("managedFields");
            if (modRevision > 0) metadata.put("resourceVersion", Long.toString(modRevision));
            decoded.setYaml(YamlWriter.write(object, budget));
        } catch (IOException | DateTimeException | ArithmeticException | IllegalArgumentException e) {
            // The message of a parser may quote a Secret.
            decoded.setProblem(
                    e instanceof DecodingBudget.ExceededException
                            ? "The object is too large or too deeply nested to decode."
                            : "The object is malformed.");
            decoded.setSecret(decoded.getSecret() || Secrets.mayBeSecret(value));
        } finally {
            workBytes += budget.usedBytes();
        }
        return Optional.of(decoded.build());
    }

    /**
     * Returns false for most values that are not from Kubernetes, without parsing them. The console's
     * {@code kubernetes.js} has the same test.
     */
    public static boolean mayBeObject(ByteString value) {
        if (value.startsWith(PROTOBUF_PREFIX) || value.startsWith(ENCRYPTED_PREFIX)) return true;
        if (value.isEmpty() || (value.byteAt(0) != '{' && !value.startsWith(JsonReader.CBOR_PREFIX))) return false;
        var text = value.toString(StandardCharsets.ISO_8859_1);
        return text.contains("apiVersion") && text.contains("kind") && text.contains("metadata");
    }

    /**
     * Reads an object in Kubernetes' protobuf envelope. Sets the summary early, so that a malformed object has one too.
     */
    private Fields readProtobuf(ByteString value, DecodingBudget budget, DecodedValue.Builder decoded)
            throws IOException {
        var reader = new ProtobufReader(budget, options.getShowManagedFields());
        var envelope = reader.read(
                value.substring(PROTOBUF_PREFIX.size()),
                Definitions.named(".k8s.io.apimachinery.pkg.runtime.Unknown"),
                0);
        var apiVersion = envelope.text("apiVersion");
        var kind = envelope.text("kind");
        if (apiVersion.isEmpty() || kind.isEmpty()) throw new IOException("the type is missing");
        decoded.setSummary(summary(envelope));
        if (!(envelope.get("raw") instanceof ByteString raw)) throw new IOException("the object is missing");
        var object = reader.read(raw, Definitions.ofKind(apiVersion, kind), 0);
        object.put("apiVersion", apiVersion);
        object.put("kind", kind);
        return object;
    }

    private static DecodedValue encrypted(ByteString value) {
        var header = ENCRYPTION.matcher(
                value.substring(0, Math.min(value.size(), MAX_SUMMARY_CHARS)).toStringUtf8());
        var how = header.lookingAt()
                ? " with provider %s %s and %s %s"
                        .formatted(
                                header.group(1),
                                header.group(2),
                                header.group(1).equals("kms") ? "plugin" : "key",
                                printable(header.group(3)))
                : "";
        return DecodedValue.newBuilder()
                .setSummary("Encrypted")
                .setProblem("The object is encrypted" + how + ".")
                .build();
    }

    private static String summary(Fields object) {
        var metadata = object.object("metadata");
        var namespace = metadata.text("namespace").isEmpty() ? "" : metadata.text("namespace") + "/";
        return printable(
                        object.text("apiVersion") + " " + object.text("kind") + " " + namespace + metadata.text("name"))
                .strip();
    }

    private static String printable(String text) {
        return CharMatcher.inRange(' ', '~').negate().replaceFrom(Ascii.truncate(text, MAX_SUMMARY_CHARS, "..."), '?');
    }
}
