package io.actd.extensions.inspection;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.read.RangeSelection;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.LeaseInfo;
import io.actd.protocol.extension.LeaseListRequest;
import io.actd.protocol.extension.LeaseListResponse;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Computes one page of a LeaseList, without the remaining TTLs.
 *
 * <p>Users other than root see a lease only if it has keys and they may read all of them. The page token is the ID of
 * the next lease whose first key they may read, which a Range would also tell them.
 */
final class LeasePage {
    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 500;

    /** The leases that a page considers, of which few may hold a lock or match the filter. */
    private static final int MAX_CANDIDATES = 10_000;

    private static final int MAX_LISTED_KEYS = 10;
    private static final int MAX_FILTER_BYTES = 1024;

    /** Keys and locks that would make one lease larger than this are left out. */
    private static final int MAX_LEASE_BYTES = 64 << 10;

    /** A page ends with the lease that exceeds this size. */
    private static final int MAX_PAGE_BYTES = 1 << 20;

    /** A page also ends with the lease with which it has visited this many bytes of keys and values. */
    private static final int MAX_WORK_BYTES = 32 << 20;

    private final LockRecognizer locks;
    private final LeaseTable leases;
    private final Permissions caller;
    private final boolean seesAll;
    private final TextMatcher keyFilter;
    private final Set<Long> idFilter;
    private long work;

    private LeasePage(State state, Permissions caller, ByteString servicePrefix, ByteString filter) {
        this.locks = new LockRecognizer(state.store(), caller, servicePrefix);
        this.keyFilter = new TextMatcher(filter.toByteArray());
        this.idFilter = parseIds(filter.toStringUtf8());
        this.leases = LeaseTable.of(state);
        this.caller = caller;
        this.seesAll = caller.isRoot();
    }

    /** Returns the IDs that a text can mean: in hex or decimal, signed or unsigned. */
    private static Set<Long> parseIds(String text) {
        var numbers = new ArrayList<BigInteger>();
        if (text.matches("-?[0-9]{1,20}")) numbers.add(new BigInteger(text));
        if (text.matches("(?i)-?(0x)?[0-9a-f]{1,16}")) numbers.add(new BigInteger(text.replaceFirst("0[xX]", ""), 16));
        return numbers.stream()
                .filter(number -> number.bitLength() <= Long.SIZE)
                .map(BigInteger::longValue)
                .collect(Collectors.toSet());
    }

    /** Rejects a malformed request. */
    static void validate(LeaseListRequest request) {
        int tokenBytes = request.getPageToken().size();
        EtcdError.INVALID_REQUEST.throwIf(request.getLimit() < 0, "limit is negative");
        EtcdError.INVALID_REQUEST.throwIf(
                request.getFilter().size() > MAX_FILTER_BYTES, "filter is longer than " + MAX_FILTER_BYTES + " bytes");
        EtcdError.INVALID_REQUEST.throwIf(tokenBytes != 0 && tokenBytes != Long.BYTES, "page_token is malformed");
    }

    /** Returns the page for a valid request. Every remaining TTL is -1. Blocking I/O. */
    static LeaseListResponse read(LeaseListRequest request, State state, Permissions caller, ByteString servicePrefix) {
        var header = state.header();
        return new LeasePage(state, caller, servicePrefix, request.getFilter())
                .read(request)
                .setHeader(header)
                .build();
    }

    /**
     * Reads one page of the leases that the caller may see.
     *
     * @throws RequestException if the caller's identity is not valid
     */
    private LeaseListResponse.Builder read(LeaseListRequest request) {
        int limit = request.getLimit() == 0 ? DEFAULT_LIMIT : (int) Math.min(request.getLimit(), MAX_LIMIT);
        var token = request.getPageToken();
        long fromId =
                token.isEmpty() ? Long.MIN_VALUE : token.asReadOnlyByteBuffer().getLong();
        boolean filtered = !request.getFilter().isEmpty();
        int candidates = request.getHoldersOnly() || filtered ? MAX_CANDIDATES : limit;
        var response = LeaseListResponse.newBuilder();
        long bytes = 0;
        int visited = 0;
        for (var lease : leases.first(fromId, candidates + 1, this::mayReadFirstKey)) {
            if (visited++ == candidates
                    || response.getLeasesCount() == limit
                    || bytes > MAX_PAGE_BYTES
                    || work + locks.readBytes() > MAX_WORK_BYTES) {
                return response.setNextPageToken(ByteString.copyFrom(RecordCodec.uint64(lease.leaseId())));
            }
            var info = describe(lease, !filtered || idFilter.contains(lease.leaseId()));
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

    /**
     * Describes a lease with its keys and locks. Returns null if the caller may not read all its keys, or if it does
     * not match.
     *
     * @param whole whether the lease itself matches; otherwise only the keys and locks that match are listed
     */
    private @Nullable LeaseInfo describe(LeaseTable.LeaseInfo lease, boolean whole) {
        var info = LeaseInfo.newBuilder().setID(lease.leaseId()).setTTL(-1).setGrantedTTL(lease.ttlSeconds());
        long maxReadBytes = locks.readBytes() + MAX_WORK_BYTES;
        boolean matches = whole;
        long count = 0;
        long bytes = 0;
        for (var key : leases.keysOf(lease.leaseId())) {
            work += RangeSelection.MIN_KEY_BYTES + key.size();
            if (!mayRead(KeyRange.of(key, ByteString.EMPTY))) return null;
            count++;
            if (!whole && !keyFilter.occursIn(key.toByteArray())) continue;
            matches = true;
            if (!info.getMoreLocks() && LockRecognizer.isCandidate(key, lease.leaseId())) {
                var lock = locks.heldBy(key, lease.leaseId());
                int lockBytes = lock == null ? 0 : lock.getSerializedSize();
                if (bytes + lockBytes > MAX_LEASE_BYTES || locks.readBytes() > maxReadBytes) {
                    info.setMoreLocks(true);
                } else if (lock != null) {
                    info.addLocks(lock);
                    bytes += lockBytes;
                }
            }
            if (info.getKeysCount() < MAX_LISTED_KEYS && bytes + key.size() <= MAX_LEASE_BYTES) {
                info.addKeys(key);
                bytes += key.size();
            }
        }
        return matches ? info.setKeyCount(count).build() : null;
    }
}
