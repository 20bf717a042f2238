package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A workload of puts with a TTL, some of them with sequential keys. Clients record them as plain puts, because their
 * keys imply their options. {@link #resolve} then states what each should have written, for the other checkers to
 * verify.
 */
public final class ExpiringPuts {
    private static final Duration TTL = Duration.ofSeconds(2);
    static final ByteString PREFIX = ByteString.copyFromUtf8("ttl/");
    private static final ByteString SEQUENTIAL = ByteString.copyFromUtf8("ttl/sequential/");

    /** Stands in for the lease of a put that was applied without one, so that its event is reported as wrong. */
    private static final long MISSING_LEASE = -1;

    private ExpiringPuts() {}

    /** Returns a client's put with this number. Of every four, three write the same new key and one is sequential. */
    public static PutRequest put(int client, long number) {
        var key = PREFIX.concat(ByteString.copyFromUtf8(client + "." + number / 4));
        return PutRequest.newBuilder()
                .setKey(number % 4 == 1 ? SEQUENTIAL : key)
                .setValue(ByteString.copyFromUtf8("expiring " + client + "." + number))
                .build();
    }

    /** Returns the options, without a lease ID, with which a {@link #put} must be sent. */
    public static PutOptions optionsOf(PutRequest put) {
        return PutOptions.newBuilder()
                .setTtlSeconds(TTL.toSeconds())
                .setSequential(put.getKey().equals(SEQUENTIAL))
                .build();
    }

    /** Returns the history with the expected key and the granted lease in each of these puts that was applied. */
    public static History resolve(History history) {
        Map<ByteString, KeyValue> byValue = new HashMap<>();
        for (Event event : history.log()) {
            if (isExpiring(event.getKv())) byValue.putIfAbsent(event.getKv().getValue(), event.getKv());
        }
        var expirable = new HashSet<>(history.expirableLeases());
        var operations = new ArrayList<Operation>();
        for (Operation operation : history.operations()) {
            var request = operation.request();
            var written = request instanceof PutRequest put ? byValue.get(put.getValue()) : null;
            if (written != null) {
                request = expected((PutRequest) request, written);
                expirable.add(written.getLease());
            }
            operations.add(new Operation(
                    operation.client(),
                    operation.server(),
                    request,
                    operation.callNanos(),
                    operation.returnNanos(),
                    operation.outcome()));
        }
        return new History(operations, history.log(), history.watches(), expirable);
    }

    private static PutRequest expected(PutRequest put, KeyValue written) {
        var suffix =
                put.getKey().equals(SEQUENTIAL) ? String.format(Locale.ROOT, "%019d", written.getModRevision()) : "";
        return put.toBuilder()
                .setKey(put.getKey().concat(ByteString.copyFromUtf8(suffix)))
                .setLease(written.getLease() == 0 ? MISSING_LEASE : written.getLease())
                .build();
    }

    /**
     * Returns the leases of the acknowledged puts among these operations that wrote the last value of their key. Keys
     * that were written again after they had expired are left out, because a {@link LeaseHistory} allows one deletion.
     */
    public static List<LeaseHistory> leases(List<Operation> operations, List<Event> log) {
        Map<ByteString, KeyValue> lastByKey = new HashMap<>();
        var recreated = new HashSet<ByteString>();
        for (Event event : log) {
            var written = event.getKv();
            if (isExpiring(written) && lastByKey.put(written.getKey(), written) != null && written.getVersion() == 1) {
                recreated.add(written.getKey());
            }
        }
        lastByKey.keySet().removeAll(recreated);
        Map<ByteString, KeyValue> byValue = new HashMap<>();
        lastByKey.values().forEach(written -> byValue.put(written.getValue(), written));
        var leases = new ArrayList<LeaseHistory>();
        for (Operation operation : operations) {
            var written = operation.request() instanceof PutRequest put ? byValue.get(put.getValue()) : null;
            if (written != null && operation.outcome() instanceof Operation.Success) {
                leases.add(new LeaseHistory(
                        written.getLease(),
                        written.getKey().toStringUtf8(),
                        TTL.toNanos(),
                        List.of(new LeaseHistory.Renewal(operation.callNanos(), operation.returnNanos())),
                        false,
                        LeaseHistory.NEVER,
                        LeaseHistory.NEVER));
            }
        }
        return leases;
    }

    private static boolean isExpiring(KeyValue keyValue) {
        return keyValue.getVersion() > 0 && keyValue.getKey().startsWith(PREFIX);
    }
}
