/**
 * Turns the values that kube-apiserver stores into YAML, for the Decode and Search methods and for {@code actdctl}.
 * Start at {@link io.actd.extensions.inspection.kubernetes.KubernetesDecoder}.
 *
 * <pre>
 *   protobuf   → ProtobufReader ┐
 *   JSON, CBOR → JsonReader     ┴→ tree → Secrets → YamlWriter
 * </pre>
 *
 * <p>A tree consists of sorted maps, lists, strings, {@code ByteString}s, numbers, booleans and nulls. Values are
 * untrusted, so each step is charged to a {@code DecodingBudget}.
 */
@NullMarked
package io.actd.extensions.inspection.kubernetes;

import org.jspecify.annotations.NullMarked;
