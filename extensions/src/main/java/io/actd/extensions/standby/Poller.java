package io.actd.extensions.standby;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.statemachine.lease.LeaseTable;
import io.grpc.Status.Code;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies what a watch does not report: compactions, leases, and users with their roles. Blocking. */
record Poller(LocalMember member, SourceClient source, UpdateProposer proposer) {
    static final int LEASES_PER_ENTRY = 2000;

    private static final Logger log = LoggerFactory.getLogger(Poller.class);

    void poll() throws IOException {
        long revision = source.header(member).getRevision();
        long known = member.store().compactedRevision();
        long compacted = source.compactedRevision(known, revision);
        if (compacted > known && compacted <= member.revision()) proposer.compact(compacted);
        copyLeases();
        copyUsers(false);
    }

    private void copyLeases() {
        var own = member.api.state().leases();
        var ended = new HashSet<>(Lists.transform(own.all(), LeaseTable.LeaseInfo::leaseId));
        var unknown = new ArrayList<Long>();
        for (var lease : source.client()
                .call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
                .getLeasesList()) {
            ended.remove(lease.getID());
            if (!LeaseState.HELD.describes(own.find(lease.getID()))) unknown.add(lease.getID());
        }
        for (var ids : Iterables.partition(ended, LEASES_PER_ENTRY)) {
            commit(StandbyUpdate.Leases.newBuilder().addAllEnded(ids));
        }
        for (var ids : Lists.partition(unknown, LEASES_PER_ENTRY)) {
            member.checks.requireRoom(member.api.state(), 0);
            var leases = StandbyUpdate.Leases.newBuilder();
            for (var lease : source.timesToLive(ids)) {
                if (lease.getGrantedTTL() > 0) leases.putAlive(lease.getID(), lease.getGrantedTTL());
            }
            commit(leases);
        }
    }

    /**
     * Copies the users and roles if they have changed. Only a snapshot has the hashes of the passwords.
     *
     * @param ifUnknown whether to copy them from etcd 3.4, which cannot tell whether they have changed
     */
    void copyUsers(boolean ifUnknown) throws IOException {
        if (!usersHaveChanged(ifUnknown)) return;
        synchronized (member.usersLock) {
            if (!usersHaveChanged(ifUnknown)) return;
            source.header(member);
            try (var snapshot = SourceSnapshot.download(member, source, this::report)) {
                proposer.commit(snapshot.users());
            }
        }
    }

    private boolean usersHaveChanged(boolean ifUnknown) {
        try {
            var own = member.api.state().auth();
            var status = source.client().call(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
            return status.getEnabled() != own.enabled() || status.getAuthRevision() != own.revision();
        } catch (RpcException e) {
            if (e.code() != Code.UNIMPLEMENTED) throw e;
            return ifUnknown;
        }
    }

    private void report(String progress) {
        StandbyException.throwIf(!proposer.isCurrent(), "this member no longer leads");
        log.info("copying the users: {}", progress);
    }

    /**
     * After a takeover, holds the copied leases that are alive on the fenced source, and releases the others. A client
     * that has stayed there can still renew its lease, and believes that it holds its locks.
     */
    void holdLeasesThatLiveOnTheSource() {
        var own = member.api.state().leases();
        var copied = own.all().stream()
                .filter(LeaseState::isCopied)
                .map(LeaseTable.LeaseInfo::leaseId)
                .toList();
        for (var ids : Lists.partition(copied, LEASES_PER_ENTRY)) {
            long startNanos = member.nanoTime();
            var leases = StandbyUpdate.Leases.newBuilder();
            var ending = new ArrayList<Long>();
            for (var theirs : source.timesToLive(ids)) {
                var ours = own.find(theirs.getID());
                if (ours == null) continue;
                if (theirs.getTTL() <= 0) {
                    if (LeaseState.isHeld(ours)) ending.add(theirs.getID());
                } else if (!LeaseState.HELD.describes(ours) || ours.ttlSeconds() != theirs.getGrantedTTL()) {
                    leases.putAlive(theirs.getID(), theirs.getGrantedTTL());
                }
            }
            commit(leases);
            if (!ending.isEmpty()) releaseExpired(ending, startNanos);
        }
    }

    /**
     * A TTL of 0 may also mean less than a second. The lease has expired if the TTL is still 0 a second later, when a
     * renewal since the first reading would have left more.
     */
    private void releaseExpired(List<Long> ids, long firstReadNanos) {
        member.pause(Duration.ofSeconds(1));
        var leases = StandbyUpdate.Leases.newBuilder();
        for (var lease : source.timesToLive(ids)) {
            boolean showsRenewal =
                    lease.getGrantedTTL() > member.since(firstReadNanos).toSeconds() + 1;
            if (lease.getTTL() < 0 || (lease.getTTL() == 0 && showsRenewal)) leases.addEnded(lease.getID());
        }
        commit(leases);
    }

    private void commit(StandbyUpdate.Leases.Builder leases) {
        if (leases.getAliveCount() + leases.getEndedCount() == 0) return;
        proposer.commit(StandbyUpdate.newBuilder().setLeases(leases));
    }
}
