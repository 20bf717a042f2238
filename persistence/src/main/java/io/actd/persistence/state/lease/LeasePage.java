package io.actd.persistence.state.lease;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.operation.Permissions;
import io.actd.persistence.operation.State;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.HeldLock;
import io.actd.protocol.extension.LeaseInfo;
import io.actd.protocol.extension.LeaseListRequest;
import io.actd.protocol.extension.LeaseListResponse;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Computes one page of a LeaseList, without the remaining TTLs.
 *
 * <p>Users other than root see a lease only if it has keys and they may read all of them. The page token is the ID of the next
 * lease whose first key they may read, which a Range would also tell them.
 */
public final class LeasePage {
    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 500;

    /** The leases that a page considers, of which few may hold a lock. */
    private static final int MAX_CANDIDATES = 10_000;

    private static final int MAX_LISTED_KEYS = 10;
    private static final int MAX_VALUE_BYTES = 256;

    /** Keys and locks that would make one lease larger than this are left out. */
    private static final int MAX_LEASE_BYTES = 64 << 10;

    /** A page ends with the lease that exceeds this size. */
    private static final int MAX_PAGE_BYTES = 1 << 20;

    /** A page also ends with the lease with which it has visited this many bytes of keys and values. */
    private static final int MAX_WORK_BYTES = 32 << 20;

    /** The last segment of a waiter's key: its lease in hex. actd-client appends a counter. */
    private static final Pattern WAITER = Pattern.compile("(-?[0-9a-f]+)(-[0-9]+)?");

    private static final int MAX_WAITER_BYTES = 40;
    private static final ByteString READ = ByteString.copyFromUtf8("/read/");
    private static final ByteString WRITE = ByteString.copyFromUtf8("/write/");

    private final MvccStore store;
    private final LeaseTable leases;
    private final Permissions caller;
    private final boolean seesAll;
    private long work;

    private LeasePage(State state, Permissions caller) {
        this.store = state.store();
        this.leases = LeaseTable.of(state);
        this.caller = caller;
        this.seesAll = caller.isRoot();
    }

    /** Rejects a malformed request. */
    public static void validate(LeaseListRequest request) {
        int tokenBytes = request.getPageToken().size();
        EtcdError.INVALID_REQUEST.throwIf(request.getLimit() < 0, "limit is negative");
        EtcdError.INVALID_REQUEST.throwIf(tokenBytes != 0 && tokenBytes != Long.BYTES, "page_token is malformed");
    }

    /** Returns the page for a valid request. Every remaining TTL is -1. Blocking I/O. */
    public static LeaseListResponse read(LeaseListRequest request, State state, Permissions caller) {
        var header = state.header();
        return new LeasePage(state, caller).read(request).setHeader(header).build();
    }

    /** Throws {@link RequestException} if the caller's identity is not valid. */
    private LeaseListResponse.Builder read(LeaseListRequest request) {
        int limit = request.getLimit() == 0 ? DEFAULT_LIMIT : (int) Math.min(request.getLimit(), MAX_LIMIT);
        var token = request.getPageToken();
        long fromId =
                token.isEmpty() ? Long.MIN_VALUE : token.asReadOnlyByteBuffer().getLong();
        int candidates = request.getHoldersOnly() ? MAX_CANDIDATES : limit;
        var response = LeaseListResponse.newBuilder();
        long bytes = 0;
        int visited = 0;
        for (var lease : leases.first(fromId, candidates + 1, this::mayReadFirstKey)) {
            if (visited++ == candidates
                    || response.getLeasesCount() == limit
                    || bytes > MAX_PAGE_BYTES
                    || work > MAX_WORK_BYTES)
                return response.setNextPageToken(ByteString.copyFrom(RecordCodec.uint64(lease.leaseId())));
            var info = describe(lease);
            if (info == null || (request.getHoldersOnly() && info.getLocksCount() == 0)) continue;
            response.addLeases(info);
            bytes += info.getSerializedSize();
        }
        return response;
    }

    private boolean mayReadFirstKey(long leaseId) {
        if (seesAll) return true;
        var keys = leases.keysOf(leaseId).iterator();
        return keys.hasNext() && mayRead(KeyRange.of(keys.next(), ByteString.EMPTY));
    }

    private boolean mayRead(KeyRange range) {
        return seesAll || caller.mayRead(range);
    }

    /** Returns null if the caller may not read all its keys. */
    private @Nullable LeaseInfo describe(LeaseView.LeaseInfo lease) {
        var info = LeaseInfo.newBuilder().setID(lease.leaseId()).setTTL(-1).setGrantedTTL(lease.ttlSeconds());
        long count = 0;
        long bytes = 0;
        for (var key : leases.keysOf(lease.leaseId())) {
            work += MvccStore.MIN_KEY_COST_BYTES + key.size();
            if (!mayRead(KeyRange.of(key, ByteString.EMPTY))) return null;
            count++;
            if (bytes + key.size() > MAX_LEASE_BYTES) continue;
            var lock = lockHeldBy(key, lease.leaseId());
            if (lock != null && bytes + lock.getSerializedSize() <= MAX_LEASE_BYTES) {
                info.addLocks(lock);
                bytes += lock.getSerializedSize();
            }
            if (count <= MAX_LISTED_KEYS && bytes + key.size() <= MAX_LEASE_BYTES) {
                info.addKeys(key);
                bytes += key.size();
            }
        }
        return info.setKeyCount(count).build();
    }

    /** Returns null unless the key is the oldest of a queue that the caller may read (spec LK-1). */
    private @Nullable HeldLock lockHeldBy(ByteString key, long leaseId) {
        var prefix = queuePrefix(key, leaseId);
        if (prefix == null) return null;
        var queue = KeyRange.ofPrefix(prefix);
        if (!mayRead(queue) || !key.equals(store.firstCreatedKey(queue))) return null;
        var holder = store.getAt(key, store.revision());
        if (holder == null) return null;
        work += holder.getSerializedSize();
        // actd-client's read-write lock has two queues, of which only the one with the older key holds it.
        var opposite = prefix.endsWith(READ)
                ? sibling(prefix, READ, WRITE)
                : prefix.endsWith(WRITE) ? sibling(prefix, WRITE, READ) : null;
        if (opposite != null
                && (!mayRead(opposite) || store.lastCreatedKey(opposite, holder.getCreateRevision()) != null))
            return null;
        var value = holder.getValue();
        return HeldLock.newBuilder()
                .setName(prefix.substring(0, prefix.size() - 1))
                .setKey(key)
                // A copy, because a substring would retain the whole value.
                .setValue(ByteString.copyFrom(value.substring(0, Math.min(value.size(), MAX_VALUE_BYTES))
                        .toByteArray()))
                .setWaiters(Math.max(0, store.count(queue) - 1))
                .build();
    }

    private static KeyRange sibling(ByteString prefix, ByteString segment, ByteString replacement) {
        return KeyRange.ofPrefix(
                prefix.substring(0, prefix.size() - segment.size()).concat(replacement));
    }

    /** Returns the key up to and including its last slash if the rest names the lease, otherwise null. */
    private static @Nullable ByteString queuePrefix(ByteString key, long leaseId) {
        var tail = key.substring(Math.max(0, key.size() - MAX_WAITER_BYTES)).toString(StandardCharsets.ISO_8859_1);
        int slash = tail.lastIndexOf('/');
        var waiter = WAITER.matcher(tail.substring(slash + 1));
        if (slash < 0 || !waiter.matches()) return null;
        // Go prints a negative ID with a sign, and actd-client as unsigned.
        var hex = waiter.group(1);
        boolean named = Long.toString(leaseId, 16).equals(hex)
                || Long.toHexString(leaseId).equals(hex);
        return named ? key.substring(0, key.size() - tail.length() + slash + 1) : null;
    }
}
