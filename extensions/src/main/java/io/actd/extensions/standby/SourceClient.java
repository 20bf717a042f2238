package io.actd.extensions.standby;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.grpc.client.RpcStream;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A connection to one member of the source at a time. Blocking; not thread-safe. */
final class SourceClient implements AutoCloseable {
    /** As a key and as the end of a range, this selects all keys. */
    static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    /** The timeout for a call that visits all keys or records. */
    static final Duration SCAN_TIMEOUT = Duration.ofMinutes(5);

    private static final int CALLS_IN_FLIGHT = 100;

    private final StandbySettings settings;
    private int position;
    private @Nullable RpcClient client;

    SourceClient(StandbySettings settings) {
        this.settings = settings;
    }

    URI endpoint() {
        StandbyException.throwIf(!settings.isEnabled(), "this member runs without --standby-of");
        return settings.endpoints()
                .get(Math.floorMod(position, settings.endpoints().size()));
    }

    RpcClient client() {
        if (client == null) client = settings.newClient(endpoint());
        return client;
    }

    /** Has the next call go to the next member, with a new login. */
    void rotate() {
        close();
        position++;
    }

    /** Runs calls that may be repeated. It tries each member, and the first one twice, whose token may have expired. */
    <T> T onAnyMember(Supplier<T> calls) {
        for (int left = settings.endpoints().size(); ; left--) {
            try {
                return calls.get();
            } catch (RpcException | RpcClient.AuthenticationException e) {
                rotate();
                if (left == 0) throw e;
            }
        }
    }

    /** Makes a linearizable read. Afterwards the connected member has all that the source has acknowledged. */
    ResponseHeader header() {
        return client().call(KVGrpc.getRangeMethod(), anyKey().build()).getHeader();
    }

    /**
     * Like {@link #header()}, for the source of this standby.
     *
     * @throws StandbyException.Diverged if it is another cluster, or has lost revisions
     */
    ResponseHeader header(LocalMember member) {
        long copied = member.revision();
        var state = member.state();
        if (state.getPromotedRevision() > 0) copied = state.getPromotedRevision();
        var header = header();
        if (state.getSourceClusterId() != 0 && header.getClusterId() != state.getSourceClusterId()) {
            throw new StandbyException.Diverged("the source was replaced: %s belongs to cluster %x instead of %x"
                    .formatted(endpoint(), header.getClusterId(), state.getSourceClusterId()));
        }
        if (header.getRevision() < copied) {
            throw new StandbyException.Diverged("the source was restored or replaced: its revision has gone back from "
                    + copied + " to " + header.getRevision());
        }
        return header;
    }

    private static RangeRequest.Builder anyKey() {
        return RangeRequest.newBuilder().setKey(ZERO).setCountOnly(true);
    }

    /** Counts the keys at a revision; 0 for the current one. */
    long keyCount(long revision) {
        return client().call(
                        KVGrpc.getRangeMethod(),
                        anyKey().setRangeEnd(ZERO).setRevision(revision).build(),
                        SCAN_TIMEOUT)
                .getCount();
    }

    StatusResponse status() {
        return client().call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }

    /**
     * Returns the source's compacted revision if it is above {@code known} and 1, and otherwise {@code known}. It
     * searches with reads, because a hash or a watch of old revisions would make the source read its whole history.
     */
    long compactedRevision(long known, long current) {
        long low = Math.max(1, known);
        if (!isCompacted(low)) return known;
        long high = current;
        while (high - low > 1) {
            long middle = low + (high - low) / 2;
            if (isCompacted(middle)) low = middle;
            else high = middle;
        }
        // Another compaction during the search may have moved the boundary.
        return isCompacted(high) ? known : high;
    }

    private boolean isCompacted(long revision) {
        try {
            client().call(
                            KVGrpc.getRangeMethod(),
                            anyKey().setSerializable(true).setRevision(revision).build());
            return false;
        } catch (RpcException e) {
            if (e.is(EtcdError.COMPACTED)) return true;
            throw e;
        }
    }

    /** Returns the TTLs of leases, in order. The granted TTL is 0 for one that does not exist. */
    List<LeaseTimeToLiveResponse> timesToLive(List<Long> leaseIds) {
        var responses = new ArrayList<LeaseTimeToLiveResponse>();
        for (var some : Lists.partition(leaseIds, CALLS_IN_FLIGHT)) {
            var calls = new ArrayList<RpcStream<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>>();
            try {
                for (long id : some) {
                    calls.add(client().stream(LeaseGrpc.getLeaseTimeToLiveMethod()));
                    calls.getLast()
                            .send(LeaseTimeToLiveRequest.newBuilder().setID(id).build(), true);
                }
                long nanos = StandbySettings.TIMEOUT.toNanos();
                for (var call : calls) {
                    for (var next = call.next(nanos); next != null; next = call.next(nanos)) responses.add(next);
                }
            } finally {
                calls.forEach(RpcStream::close);
            }
        }
        return responses;
    }

    /** Disconnects. A later call connects again. */
    @Override
    public void close() {
        if (client != null) client.close();
        client = null;
    }
}
