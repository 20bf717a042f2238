package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.ReadCompactedException;
import io.actd.persistence.mvcc.ReadRevision;
import io.actd.persistence.state.DeferredResponse.Read;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.LeaseListRequest;
import io.actd.protocol.extension.QuotaListResponse;
import io.actd.protocol.extension.SearchRequest;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.extension.UsageResponse;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Serves Range and read-only Txn requests from the applied state.
 *
 * <p>Each request sees one revision. It is not authorized or linearized here: the caller checks permissions and waits
 * for a read index first. Thread-safe, and still valid after a snapshot is installed.
 */
public final class StateReader {
    private static final int MAX_SEARCH_TEXT_BYTES = 1024;

    private final CurrentState current;
    private final ResponseHeaders headers;

    StateReader(CurrentState current, ResponseHeaders headers) {
        this.current = current;
        this.headers = headers;
    }

    /** Serves a valid Usage request; see {@link MvccStore#usage}. It may scan the whole key index. */
    public UsageResponse usage(UsageRequest request, BooleanSupplier expired) {
        var store = current.get().store;
        var header = headers.at(store.revision());
        return store.usage(request, expired).setHeader(header).build();
    }

    /** Returns the response to QuotaList, with the quotas whose prefixes the filter accepts. */
    public QuotaListResponse quotas(Predicate<ByteString> prefixes) {
        var state = current.get();
        var response = QuotaListResponse.newBuilder().setHeader(headers.at(state.store.revision()));
        for (var usage : state.quotas.list()) {
            if (prefixes.test(usage.getQuota().getPrefix())) response.addQuotas(usage);
        }
        return response.build();
    }

    /** Serves one page of a Search. Blocking I/O if the request includes values. */
    public Outcome search(SearchRequest request) {
        var token = request.getPageToken();
        if (request.getLimit() < 0) return invalid("limit is negative");
        if (request.getText().size() > MAX_SEARCH_TEXT_BYTES)
            return invalid("text is longer than " + MAX_SEARCH_TEXT_BYTES + " bytes");
        if (!token.isEmpty() && !token.startsWith(request.getPrefix()))
            return invalid("page_token belongs to another prefix");
        return serve(state -> {
            long revision = state.store.revision();
            return Outcome.success(state.store
                    .search(request, revision)
                    .setHeader(headers.at(revision))
                    .build());
        });
    }

    /** Serves one page of a LeaseList with the leases that the caller may read. Every remaining TTL is -1. Blocking I/O. */
    public Outcome leases(LeaseListRequest request, AuthChecks checks) {
        if (request.getLimit() < 0) return invalid("limit is negative");
        if (!request.getPageToken().isEmpty() && request.getPageToken().size() != Long.BYTES)
            return invalid("page_token is malformed");
        return serve(state -> {
            var header = headers.at(state.store.revision());
            return Outcome.success(new LeasePage(state.store, state.leases, checks)
                    .read(request)
                    .setHeader(header)
                    .build());
        });
    }

    private static Outcome invalid(String problem) {
        return new Outcome.Failure(EtcdError.INVALID_REQUEST, problem);
    }

    /** Serves a Range from the current state (spec store.md). */
    public Outcome range(RangeRequest request) {
        return serve(state -> Outcome.success(
                DeferredResponse.ofRange(state.store, request, headers).readAll()));
    }

    /**
     * Returns whether a Range reads so much that other requests should not queue behind it. The check itself is cheap.
     */
    public boolean isLong(RangeRequest request) {
        return !request.getRangeEnd().isEmpty() && isLong(Stream.of(request));
    }

    /** Like {@link #isLong(RangeRequest)}, for the compares and both branches of a read-only Txn together. */
    public boolean isLong(TxnRequest request) {
        var compares = request.getCompareList().stream().map(compare -> RangeRequest.newBuilder()
                .setKey(compare.getKey())
                .setRangeEnd(compare.getRangeEnd())
                .build());
        var ranges = Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
                .map(RequestOp::getRequestRange);
        return isLong(Stream.concat(compares, ranges));
    }

    private boolean isLong(Stream<RangeRequest> ranges) {
        var store = current.get().store;
        var present = ReadRevision.of(store.revision());
        return !DeferredResponse.isSmall(
                store, ranges.map(range -> Read.of(range, present)).toList());
    }

    /**
     * Opens a reader for the response to a Range. The reader must be closed.
     *
     * @param memory the share from which the reader acquires its memory
     * @throws RequestException if the revision is not available, or the share is exhausted
     */
    public ResponseReader openRange(RangeRequest request, MemoryBudgets.Share memory) {
        return retryIfCompacted(
                state -> DeferredResponse.ofRange(state.store, request, headers).open(memory));
    }

    /** Like {@link #openRange}, for a read-only Txn. Evaluates its compares, which is blocking I/O. */
    public ResponseReader openTxn(TxnRequest request, MemoryBudgets.Share memory) {
        return retryIfCompacted(state -> state.executor.txns().read(request).open(memory));
    }

    /**
     * Serves a read-only Txn at one revision (spec TX-17). Fails with {@link EtcdError#TOO_MANY_REQUESTS} if it is
     * {@link #isLong(TxnRequest) long}, which a write can cause after the caller has checked.
     */
    public Outcome readOnlyTxn(TxnRequest request) {
        return serve(state -> {
            var response = state.executor.txns().read(request);
            return response.isSmall()
                    ? Outcome.success(response.readAll())
                    : Outcome.failure(EtcdError.TOO_MANY_REQUESTS);
        });
    }

    private Outcome serve(Function<AppliedState, Outcome> read) {
        try {
            return retryIfCompacted(read);
        } catch (RequestException e) {
            return Outcome.failure(e.error());
        } catch (BackendClosedException e) {
            return Outcome.failure(EtcdError.STOPPED);
        }
    }

    /**
     * Retries a read that a compaction has invalidated. The next attempt reads at a newer revision, or reports the
     * compaction.
     */
    private <T> T retryIfCompacted(Function<AppliedState, T> read) {
        while (true) {
            try {
                return current.read(read);
            } catch (ReadCompactedException e) {
                // try again
            }
        }
    }
}
