package io.actd.extensions.registry.dns;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.actd.extensions.registry.client.FairShares;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Name;
import org.xbill.DNS.Type;

/**
 * The records that keys publish, by name. A name exists while a key publishes it or a name below it (RFC 8020), and a
 * record while any key publishes it. Thread-safe.
 */
final class Zone {
    // Estimates of the heap, without the bytes of keys, names and data.
    private static final int KEY_BYTES = 270;
    private static final int OWNER_BYTES = 120;
    private static final int RECORD_BYTES = 170;
    private static final int NODE_BYTES = 450;

    private static final Comparator<Rdata> ORDER = Comparator.comparingInt(Rdata::type)
            .thenComparing(Rdata::inherited)
            .thenComparingLong(Rdata::ttlSeconds)
            .thenComparing(Rdata::data, ByteString.unsignedLexicographicalComparator());

    /**
     * A resource record without its name.
     *
     * @param data in wire format
     * @param inherited whether it comes from a name below; the name's own records of the same kind, or its alias, hide
     *     it
     */
    record Rdata(int type, long ttlSeconds, ByteString data, boolean inherited) {
        Rdata asInherited() {
            return new Rdata(type, ttlSeconds, data, true);
        }

        /** Returns the type, or A for all that answers a query for addresses. */
        private int kind() {
            return type == Type.AAAA || type == Type.CNAME ? Type.A : type;
        }

        /** Returns the priority of an SRV or MX record, followed by a hash that is the same in every process. */
        private long rank() {
            long priority = type == Type.SRV || type == Type.MX
                    ? data.asReadOnlyByteBuffer().getChar()
                    : 0;
            return (priority << 47)
                    | (Hashing.farmHashFingerprint64()
                                    .hashBytes(data.toByteArray())
                                    .asLong()
                            >>> 17);
        }
    }

    /** A name in the zone, with the records that one key contributes to it. There may be none. */
    record Owner(Name name, List<Rdata> records) {}

    /** Replaces all that a key publishes. */
    record Change(ByteString tenant, ByteString key, long createRevision, List<Owner> owners) {}

    /**
     * The distinct records of one name and type, with the lowest of their TTLs (RFC 2181 §5.2).
     *
     * @param data an answer that must be cut keeps the first ones. The order of two records depends only on them, so
     *     all members keep the same subset, and a new record displaces only as many as it needs room.
     */
    record RecordSet(long ttlSeconds, List<ByteString> data) {
        static RecordSet of(List<Rdata> records) {
            return new RecordSet(
                    records.stream().mapToLong(Rdata::ttlSeconds).min().orElseThrow(),
                    records.stream()
                            .map(record -> Map.entry(record.rank(), record.data()))
                            .sorted(Map.Entry.comparingByKey())
                            .map(Map.Entry::getValue)
                            .distinct()
                            .toList());
        }
    }

    private static final class Node {
        /** With the number of their keys. A hash table would keep its largest size, which the budget does not count. */
        private final Map<Rdata, Long> records = new TreeMap<>(ORDER);

        /** The owners at this name, and the names directly below it. */
        private int references;

        /** Null until the first query after a change. */
        private @Nullable Map<Integer, RecordSet> byType;
    }

    private final Name origin;
    private final Map<ByteString, List<Owner>> byKey = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    private final Map<Name, Node> nodes = new HashMap<>();
    private final FairShares shares = new FairShares();
    private long bytes;

    /**
     * Creates a zone without keys.
     *
     * @param apex the records that no key publishes
     */
    Zone(Name origin, List<Owner> apex) {
        this.origin = origin;
        count(ByteString.EMPTY, apex, 1);
    }

    /** Returns the record sets of a name by type, or null if the name does not exist. */
    synchronized @Nullable Map<Integer, RecordSet> find(Name name) {
        var node = nodes.get(name);
        if (node == null) return null;
        if (node.byType == null) node.byType = recordSets(node.records.keySet());
        return node.byType;
    }

    private static Map<Integer, RecordSet> recordSets(Set<Rdata> records) {
        var own = records.stream().filter(record -> !record.inherited()).toList();
        var ownKinds = own.stream().map(Rdata::kind).collect(Collectors.toSet());
        boolean alias = own.stream().anyMatch(record -> record.type() == Type.CNAME);
        return Map.copyOf(records.stream()
                .filter(record -> !record.inherited() || !(alias || ownKinds.contains(record.kind())))
                .collect(Collectors.groupingBy(
                        Rdata::type, Collectors.collectingAndThen(Collectors.toList(), RecordSet::of))));
    }

    /** Applies the changes in one step. Returns the keys, new or old, that were left out to stay within the limit. */
    synchronized List<FairShares.Charge> apply(List<Change> changes, long limitBytes) {
        var leftOut = new ArrayList<FairShares.Charge>();
        for (var change : changes) {
            remove(change.key());
            if (change.owners().isEmpty()) continue;
            byKey.put(change.key(), change.owners());
            count(change.key(), change.owners(), 1);
            shares.add(change.tenant(), change.key(), unsharedBytes(change), change.createRevision());
            while (bytes > limitBytes && !byKey.isEmpty()) {
                var dropped = shares.nextToDrop(limitBytes);
                remove(dropped.key());
                leftOut.add(dropped);
            }
        }
        return leftOut;
    }

    /**
     * Returns what a key would take if no other key had any of its names, so that its cost does not depend on other
     * keys.
     */
    private long unsharedBytes(Change change) {
        long sum = KEY_BYTES + (long) change.key().size();
        var below = origin;
        for (var owner : change.owners()) {
            var name = owner.name();
            sum += OWNER_BYTES + name.length();
            for (var record : owner.records()) {
                sum += RECORD_BYTES + record.data().size();
            }
            if (below.subdomain(name)) continue; // counted with the previous owner
            sum += (long) (name.labels() - origin.labels()) * (NODE_BYTES + name.length());
            below = name;
        }
        return sum;
    }

    /** Returns an estimate of the heap in use. */
    synchronized long bytes() {
        return bytes;
    }

    private void remove(ByteString key) {
        shares.remove(key);
        var owners = byKey.remove(key);
        if (owners != null) count(key, owners, -1);
    }

    /**
     * Adds or removes the records of a key, and accounts for their memory.
     *
     * @param delta 1 to add the owners, -1 to remove them
     */
    private void count(ByteString key, List<Owner> owners, long delta) {
        bytes += delta * (KEY_BYTES + key.size());
        for (var owner : owners) {
            var name = owner.name();
            bytes += delta * (OWNER_BYTES + name.length());
            var node = reference(name, delta);
            for (var record : owner.records()) {
                node.records.merge(record, delta, Long::sum);
                node.records.remove(record, 0L);
                node.byType = null;
                bytes += delta * (RECORD_BYTES + record.data().size());
            }
        }
    }

    private Node reference(Name name, long delta) {
        var node = nodes.computeIfAbsent(name, absent -> new Node());
        boolean created = node.references == 0;
        node.references += (int) delta;
        if (node.references == 0) nodes.remove(name);
        if (created || node.references == 0) {
            bytes += delta * (NODE_BYTES + name.length());
            if (name.labels() > origin.labels()) reference(new Name(name, 1), delta);
        }
        return node;
    }
}
