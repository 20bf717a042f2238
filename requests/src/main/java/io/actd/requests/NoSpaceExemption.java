package io.actd.requests;

import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.InternalRaftRequestOrBuilder;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides which commands a full store still accepts, so that the locks of an application outlast NOSPACE
 * ({@code --nospace-exempt-prefixes}). These are the puts under some prefixes, and the lease grants. Each prefix and
 * the grants have a limit of their own, so that none can use up that of another. Thread-safe.
 */
final class NoSpaceExemption {
    private final List<ByteString> prefixes;

    /**
     * The disk space plus the heap that was charged to each prefix, and to the empty one for grants. Guarded by this.
     */
    private final Map<ByteString, Long> usedBytes = new HashMap<>();

    /** Creates an exemption that covers nothing if there are no prefixes. It ignores empty ones. */
    NoSpaceExemption(List<String> prefixes) {
        this.prefixes = prefixes.stream()
                .filter(prefix -> !prefix.isEmpty())
                .map(ByteString::copyFromUtf8)
                .toList();
    }

    /** Returns whether an entry grants a lease, or puts keys and only under the prefixes. */
    boolean covers(InternalRaftRequestOrBuilder entry) {
        if (prefixes.isEmpty()) return false;
        return entry.hasLeaseGrant()
                || (puts(entry).findAny().isPresent()
                        && puts(entry).allMatch(put -> prefixOf(put).isPresent()));
    }

    private Optional<ByteString> prefixOf(PutRequest put) {
        return prefixes.stream().filter(put.getKey()::startsWith).findFirst();
    }

    private static Stream<PutRequest> puts(InternalRaftRequestOrBuilder entry) {
        return entry.hasPut() ? Stream.of(entry.getPut()) : puts(entry.getTxn());
    }

    private static Stream<PutRequest> puts(TxnRequest txn) {
        return Streams.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .flatMap(op -> op.hasRequestPut() ? Stream.of(op.getRequestPut()) : puts(op.getRequestTxn()));
    }

    /** Returns the key in {@link #usedBytes}. A transaction is charged to the prefix of its first put. */
    private ByteString accountOf(InternalRaftRequestOrBuilder entry) {
        return puts(entry).findFirst().flatMap(this::prefixOf).orElse(ByteString.EMPTY);
    }

    /**
     * Charges a covered entry for which the store has no space.
     *
     * @param bytes the disk space plus the heap that the entry adds
     * @param limitBytes for all prefixes and the grants together
     * @return false if the entry would exceed its part of the limit, and so must be rejected
     */
    synchronized boolean tryCharge(InternalRaftRequestOrBuilder entry, long bytes, long limitBytes) {
        var account = accountOf(entry);
        long sum = usedBytes.getOrDefault(account, 0L) + bytes;
        if (sum > limitBytes / (prefixes.size() + 1)) return false;
        usedBytes.put(account, sum);
        return true;
    }

    /** Takes back the charge of an entry that has written nothing. */
    synchronized void refund(InternalRaftRequestOrBuilder entry, long bytes) {
        usedBytes.computeIfPresent(accountOf(entry), (account, used) -> Math.max(0, used - bytes));
    }

    /** Begins to count anew, because the store has space again. */
    synchronized void reset() {
        usedBytes.clear();
    }

    /** Returns whether this is the response of a transaction that has put no key, such as one that lost a lock. */
    static boolean hasPutNothing(Message response) {
        return response instanceof TxnResponse txn
                && txn.getResponsesList().stream()
                        .noneMatch(op -> op.hasResponsePut() || !hasPutNothing(op.getResponseTxn()));
    }
}
