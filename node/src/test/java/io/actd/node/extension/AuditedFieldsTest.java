package io.actd.node.extension;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import io.actd.extensions.audit.AuditedFields;
import io.actd.node.flag.FlagValues;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Makes the author of a new method decide, for each field of its request, whether the audit log shows it. */
class AuditedFieldsTest {
    /** These may contain a secret. */
    private static final Set<String> SECRET =
            Set.of("value", "password", "hashedPassword", "kvs", "text", "filter", "fingerprint_key", "token");

    /** These only select or shape the response, or refine a comparison. */
    private static final Set<String> UNIMPORTANT = Set.of("""
            after_index allow_steps backup_age_millis by_revision cancel_request count_only create_revision deletes_only delimiter
            exclude_prefixes filters fragment
            holders_only hot_keys ignore_lease ignore_value keys_only limit linearizable max_create_revision max_mod_revision member_id
            min_create_revision min_mod_revision mod_revision newest_first order page_token prev_kv progress_notify progress_request
            result rev samples_after serializable show_managed_fields show_secrets sort_order sort_target target values watch_id
            from_sequence_nr allow_inexact
            """.split("\\s+"));

    /** The fields in which {@code --audit-log-prefixes} looks for keys. */
    private static final Set<String> KEYS = Set.of("key", "range_end", "name", "prefix");

    @Test
    void everyFieldOfEveryRequest_isRecordedOrLeftOutOnPurpose() {
        var seen = new HashSet<Descriptor>();
        for (var method : FlagValues.defaultMethods().all()) {
            check(method.descriptor().getInputType(), seen);
        }
    }

    private static void check(Descriptor type, Set<Descriptor> seen) {
        if (!seen.add(type)) return;
        for (FieldDescriptor field : type.getFields()) {
            boolean leftOut = SECRET.contains(field.getName()) || UNIMPORTANT.contains(field.getName());
            assertEquals(
                    !leftOut,
                    AuditedFields.isRecorded(field),
                    field.getFullName() + " must be listed either in AuditedFields or in this test");
            if (leftOut) continue;
            if (field.getJavaType() == JavaType.MESSAGE) check(field.getMessageType(), seen);
            if (field.getJavaType() == JavaType.BYTE_STRING) {
                assertTrue(
                        KEYS.contains(field.getName()) && !field.isRepeated(),
                        "AuditedFields.reportKeys does not know " + field.getFullName());
            }
        }
    }
}
