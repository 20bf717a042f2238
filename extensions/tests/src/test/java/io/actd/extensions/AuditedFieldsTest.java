package io.actd.extensions;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import io.actd.extensions.audit.AuditedFields;
import io.actd.node.flag.FlagValues;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Checks the option {@code audited} of the fields of all requests. */
class AuditedFieldsTest {
    /** These may contain a secret. */
    private static final Set<String> SECRET =
            Set.of("value", "password", "hashedPassword", "kvs", "text", "filter", "fingerprint_key", "token");

    /** The fields in which {@code --audit-log-prefixes} looks for keys. */
    private static final Set<String> KEYS = Set.of("key", "range_end", "name", "prefix");

    @Test
    void everyRequest_showsItsKeysAndNoSecret() {
        var seen = new HashSet<Descriptor>();
        for (var method : FlagValues.defaultMethods().all()) {
            check(method.descriptor().getInputType(), seen);
        }
    }

    private static void check(Descriptor type, Set<Descriptor> seen) {
        if (!seen.add(type)) return;
        for (FieldDescriptor field : type.getFields()) {
            if (!AuditedFields.isRecorded(field)) {
                assertFalse(KEYS.contains(field.getName()), field.getFullName() + " must be audited");
                continue;
            }
            assertFalse(SECRET.contains(field.getName()), field.getFullName() + " may contain a secret");
            if (field.getJavaType() == JavaType.MESSAGE) check(field.getMessageType(), seen);
            if (field.getJavaType() == JavaType.BYTE_STRING) {
                assertTrue(
                        KEYS.contains(field.getName()) && !field.isRepeated(),
                        "AuditedFields.reportKeys does not know " + field.getFullName());
            }
        }
    }
}
