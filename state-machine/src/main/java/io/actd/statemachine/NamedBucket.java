package io.actd.statemachine;

import io.actd.persistence.backend.Bucket;
import io.actd.protocol.ExtensionApi;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Describes a bucket to the code that writes, restores and exports snapshot files, which identify buckets by name.
 *
 * @param name the name in a snapshot file, in ASCII. It must never change
 * @param lostInExport tells the user what an export to etcd loses with this bucket; empty for a bucket of etcd
 */
@ExtensionApi
public record NamedBucket(Bucket bucket, String name, Content content, String lostInExport) {
    /** What a bucket holds, which decides what a restore does with it (spec FM-82). */
    public enum Content {
        /** The records are restored unchanged. */
        DATA,
        /** The records are restored, except for those that the new cluster writes itself, such as the applied index. */
        METADATA,
        /** The records describe the old cluster, and are dropped. */
        MEMBERSHIP
    }

    /** The buckets of etcd, sorted by name. */
    public static final List<NamedBucket> ETCD = Stream.of(Bucket.values())
            .filter(Bucket::isEtcd)
            .map(NamedBucket::ofEtcd)
            .toList();

    private static NamedBucket ofEtcd(Bucket bucket) {
        var content =
                switch (bucket) {
                    case CLUSTER, META -> Content.METADATA;
                    case MEMBERS, MEMBERS_REMOVED -> Content.MEMBERSHIP;
                    default -> Content.DATA;
                };
        return new NamedBucket(bucket, new String(bucket.etcdName(), StandardCharsets.US_ASCII), content, "");
    }

    /** Returns the buckets of etcd and of these extensions, sorted by name as in a snapshot file. */
    public static List<NamedBucket> all(List<StateExtension> extensions) {
        return Stream.concat(
                        ETCD.stream(),
                        extensions.stream().map(StateExtension::bucket).filter(Objects::nonNull))
                .sorted(Comparator.comparing(NamedBucket::name))
                .toList();
    }
}
