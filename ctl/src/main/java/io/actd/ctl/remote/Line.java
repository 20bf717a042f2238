package io.actd.ctl.remote;

import com.google.protobuf.ByteString;
import io.actd.ctl.cli.Failure;
import io.actd.ctl.rpc.Remote;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.Compare.CompareResult;
import io.actd.protocol.api.Compare.CompareTarget;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseRevokeResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeRequest.SortOrder;
import io.actd.protocol.api.RangeRequest.SortTarget;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;

/**
 * A place in a queue of waiting clients, in the format of etcd's clients. Each client has a key below the name of the queue,
 * bound to its lease. The client with the oldest key has its turn.
 */
final class Line {
    private final Remote remote;
    private final ByteString prefix;
    private final long lease;
    private final ByteString key;
    private long revision;
    /** Renews the lease, and ends when the lease has ended. */
    private final Thread renewing;

    /** Joins the queue at its end. */
    Line(Remote remote, String name, String value, long ttlSeconds) {
        this.remote = remote;
        this.prefix = Verb.bytes(name + "/");
        var grant = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
        this.lease = remote.call("Lease/LeaseGrant", grant, LeaseGrantResponse.parser())
                .getID();
        this.key = prefix.concat(Verb.bytes(Long.toHexString(lease)));
        this.renewing = new Thread(() -> renew(ttlSeconds), "lease");
        renewing.setDaemon(true);
        renewing.start();
        var put =
                PutRequest.newBuilder().setKey(key).setValue(Verb.bytes(value)).setLease(lease);
        var absent = Compare.newBuilder()
                .setKey(key)
                .setTarget(CompareTarget.CREATE)
                .setResult(CompareResult.EQUAL)
                .setCreateRevision(0);
        var txn = TxnRequest.newBuilder()
                .addCompare(absent)
                .addSuccess(RequestOp.newBuilder().setRequestPut(put));
        this.revision = remote.call("KV/Txn", txn.build(), TxnResponse.parser())
                .getHeader()
                .getRevision();
    }

    private void renew(long ttlSeconds) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        try (var own = new Remote(remote.settings());
                var stream = own.stream("Lease/LeaseKeepAlive")) {
            while (true) {
                stream.send(request, false);
                var answer = stream.next(LeaseKeepAliveResponse.parser(), ttlSeconds * 1_000_000_000);
                if (answer == null || answer.getTTL() <= 0) break;
                Thread.sleep(Math.max(1, answer.getTTL() * 1000 / 3));
            }
        } catch (RuntimeException | InterruptedException e) {
            // the lease is no longer renewed, so this thread ends
        }
    }

    /** Waits until all clients before this one have left. Fails as soon as its own key is deleted. */
    void awaitTurn() {
        while (true) {
            var before = RangeRequest.newBuilder()
                    .setKey(prefix)
                    .setRangeEnd(Verb.prefixEnd(prefix))
                    .setMaxCreateRevision(revision - 1)
                    .setSortTarget(SortTarget.CREATE)
                    .setSortOrder(SortOrder.DESCEND)
                    .setLimit(1)
                    .build();
            var found = remote.call("KV/Range", before, RangeResponse.parser());
            var own = own();
            if (own.getKvsCount() == 0 || own.getKvs(0).getCreateRevision() != revision)
                throw Failure.error("mutex: session is expired");
            if (found.getKvsCount() == 0) return;
            awaitDeletion(
                    remote, found.getHeader().getRevision() + 1, found.getKvs(0).getKey(), key);
        }
    }

    /** Waits until one of the keys is deleted, or may have been. */
    static void awaitDeletion(Remote remote, long fromRevision, ByteString... keys) {
        try (var stream = remote.stream("Watch/Watch")) {
            for (var key : keys) {
                var create = WatchCreateRequest.newBuilder().setKey(key).setStartRevision(fromRevision);
                stream.send(WatchRequest.newBuilder().setCreateRequest(create).build(), false);
            }
            while (true) {
                var next = stream.next(WatchResponse.parser(), Long.MAX_VALUE);
                if (next != null && !next.getCancelReason().isEmpty()) throw Failure.error(next.getCancelReason());
                if (next == null || next.getCanceled()) return; // the caller reads the queue again
                if (next.getEventsList().stream().anyMatch(event -> event.getType() == Event.EventType.DELETE)) return;
            }
        }
    }

    /** Reads the key of this place. */
    RangeResponse own() {
        return remote.call("KV/Range", RangeRequest.newBuilder().setKey(key).build(), RangeResponse.parser());
    }

    ByteString key() {
        return key;
    }

    long revision() {
        return revision;
    }

    /** Waits until the lease is no longer renewed. */
    void awaitExpiry() {
        try {
            renewing.join();
        } catch (InterruptedException e) {
            throw Failure.error("interrupted");
        }
    }

    /** Leaves the queue; the lease stays until it expires. */
    void leave() {
        var delete = DeleteRangeRequest.newBuilder().setKey(key).build();
        remote.call("KV/DeleteRange", delete, DeleteRangeResponse.parser());
    }

    /** Leaves the queue and ends the lease, over another connection. */
    void closeBy(Remote other) {
        var revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
        other.call("Lease/LeaseRevoke", revoke, LeaseRevokeResponse.parser());
    }
}
