package io.actd.multijvm.damage;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ServerProcess;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseStatus;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Writes small and large values, leases and users in rounds, and remembers what a member must serve. */
final class Model {
    /** Matches each {@link #marker}. */
    static final Pattern MARKER = Pattern.compile("<[a-z]+ \\d+ \\d+>");

    private static final int KEYS_PER_SIZE = 8;

    /** A round overwrites the keys of the one that many before it. */
    private static final int LIVE_ROUNDS = 5;

    private static final long LEASE_SECONDS = 1_000_000;

    private record Value(String text, long lease, long modRevision) {
        static Value of(KeyValue kv) {
            return new Value(kv.getValue().toStringUtf8(), kv.getLease(), kv.getModRevision());
        }
    }

    private final Map<String, Value> values = new TreeMap<>();
    private final Set<Long> leases = new TreeSet<>();
    private final Set<String> users = new TreeSet<>();
    private int round;
    private int compactedRound;
    private long revision;

    Model copy() {
        var copy = new Model();
        copy.values.putAll(values);
        copy.leases.addAll(leases);
        copy.users.addAll(users);
        copy.round = round;
        copy.compactedRound = compactedRound;
        copy.revision = revision;
        return copy;
    }

    /** The text with which a value or the name of a user begins, and by which it is found in a file. */
    static String marker(String type, int round, int number) {
        // The capitals occur in no key, so compression keeps the first marker of a value as it is.
        return "<" + type.toUpperCase(Locale.ROOT) + " " + round + " " + number + ">";
    }

    /** The last round, which is in the logs of the engine. */
    int round() {
        return round;
    }

    /** The last round before {@link #compact}, which is in the tables of the engine. */
    int compactedRound() {
        return compactedRound;
    }

    Set<String> keys() {
        return values.keySet();
    }

    /** Writes a round, and waits until this member has flushed it to its store. */
    void write(ServerProcess member) {
        long lease = ++round;
        var grant = LeaseGrantRequest.newBuilder().setID(lease).setTTL(LEASE_SECONDS);
        member.callUntilDone(LeaseGrpc.getLeaseGrantMethod(), grant.build(), "already exists");
        leases.add(lease);

        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < KEYS_PER_SIZE; i++) {
            for (var size : List.of("small", "large")) {
                txn.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(bytes(size + "/" + round % LIVE_ROUNDS + "/" + i))
                        .setValue(bytes(marker(size, round, i).repeat(size.equals("small") ? 8 : 80)))
                        .setLease(i % 2 == 0 ? lease : 0);
            }
        }
        try (var client = member.connect()) {
            revision = Await.retry("the puts", () -> client.call(KVGrpc.getTxnMethod(), txn.build()))
                    .getHeader()
                    .getRevision();
        }
        for (var operation : txn.getSuccessList()) {
            var put = operation.getRequestPut();
            values.put(put.getKey().toStringUtf8(), new Value(put.getValue().toStringUtf8(), put.getLease(), revision));
        }

        // With this length, the sector of the marker has only records, and nothing of the table's index.
        var name = marker("user", round, 0) + "-".repeat(FaultyDisk.SECTOR_BYTES);
        var user = AuthUserAddRequest.newBuilder().setName(name).setPassword("password");
        member.callUntilDone(AuthGrpc.getUserAddMethod(), user.build(), "already exists");
        users.add(name);
        FileKind.MAIN_LOG.locate(member.config().dataDir(), this);
    }

    /**
     * Moves all records of this member into tables. Then it deletes old revisions, so that the next defragmentation
     * rewrites those tables.
     */
    void compact(ServerProcess member) {
        member.callUntilDone(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
        var compaction = CompactionRequest.newBuilder().setRevision(revision).setPhysical(true);
        member.callUntilDone(KVGrpc.getCompactMethod(), compaction.build(), "has been compacted");
        compactedRound = round;
    }

    void assertKey(EtcdClient client, String key) {
        var served = client.get(key).getKvsList();
        assertEquals(values.get(key), served.isEmpty() ? null : Value.of(served.getFirst()), key);
    }

    void assertAllKeys(EtcdClient client) {
        var response = client.all(0);
        var served = new TreeMap<String, Value>();
        for (var kv : response.getKvsList()) served.put(kv.getKey().toStringUtf8(), Value.of(kv));
        assertEquals(revision, response.getHeader().getRevision(), "the revision");
        assertEquals(values, served);
    }

    void assertLeasesAndUsers(EtcdClient client) {
        var servedUsers = client.call(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance());
        assertEquals(users, new TreeSet<>(servedUsers.getUsersList()));
        var servedLeases = client.call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
        assertEquals(
                List.copyOf(leases),
                servedLeases.getLeasesList().stream()
                        .map(LeaseStatus::getID)
                        .sorted()
                        .toList());
    }
}
