package io.actd.testkit;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

/** Builds values as kube-apiserver stores them, in the namespace {@code shop}. */
public final class StoredObjects {
    private StoredObjects() {}

    /** Takes pairs of a field number and an integer, a string or bytes. */
    public static ByteString message(Object... fields) {
        var message = UnknownFieldSet.newBuilder();
        for (int i = 0; i < fields.length; i += 2) {
            int number = (Integer) fields[i];
            switch (fields[i + 1]) {
                case Number value -> message.mergeVarintField(number, value.intValue());
                case String value -> message.mergeLengthDelimitedField(number, ByteString.copyFromUtf8(value));
                default -> message.mergeLengthDelimitedField(number, (ByteString) fields[i + 1]);
            }
        }
        return message.build().toByteString();
    }

    public static ByteString stored(String apiVersion, String kind, ByteString object) {
        return ByteString.copyFromUtf8("k8s\0").concat(message(1, message(1, apiVersion, 2, kind), 2, object));
    }

    /** Its field manager is {@code helm}. */
    public static ByteString deployment(int replicas, String image) {
        var managed = message(1, "helm", 7, message(1, "{\"f:spec\":{}}"));
        var metadata = message(1, "web", 2, "", 3, "shop", 8, message(1, 1_700_000_000), 17, managed);
        var probe = message(1, message(3, message(1, message(1, 0, 2, 80))));
        var container = message(1, "web", 2, image, 10, probe);
        return stored(
                "apps/v1",
                "Deployment",
                message(1, metadata, 2, message(1, replicas, 3, message(2, message(2, container)), 7, 0)));
    }

    /** The password is also in an annotation, as after {@code kubectl apply}. */
    public static ByteString secret(String password) {
        var applied = message(1, "kubectl.kubernetes.io/last-applied-configuration", 2, password);
        return stored(
                "v1",
                "Secret",
                message(
                        1,
                        message(1, "db", 3, "shop", 12, applied),
                        2,
                        message(1, "password", 2, password),
                        2,
                        message(1, "user", 2, "admin")));
    }

    /** A Pod whose containers take two bytes each. */
    public static ByteString podWithEmptyContainers(int count) {
        return stored("v1", "Pod", message(2, "\22\0".repeat(count)));
    }
}
