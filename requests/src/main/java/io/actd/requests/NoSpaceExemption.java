package io.actd.requests;

import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import io.actd.actors.api.HealthReport;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.Exemption;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.InternalRaftRequestOrBuilder;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.statemachine.alarm.ExemptUsage;
import io.actd.statemachine.operation.State;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides which commands a full store still accepts, so that the locks of an application outlast NOSPACE
 * ({@code --nospace-exempt-prefixes}). These are the puts under some prefixes, and the lease grants. Each prefix and
 * the grants have a limit of their own, so that none can use up that of another. {@link ExemptUsage} enforces the limit
 * that an entry carries. Thread-safe.
 */
final class NoSpaceExemption {
    private final MemberApi member;
    private final List<ByteString> prefixes;

    /** Creates an exemption that covers nothing if there are no prefixes. It ignores empty ones. */
    NoSpaceExemption(MemberApi member, List<String> prefixes) {
        this.member = member;
        this.prefixes = prefixes.stream()
                .filter(prefix -> !prefix.isEmpty())
                .map(ByteString::copyFromUtf8)
                .toList();
    }

    /**
     * Marks an entry as exempt if it is covered. That is needed without an alarm too, which may precede it in the log.
     */
    void mark(InternalRaftRequest.Builder entry) {
        if (!covers(entry)) return;
        var cluster = member.state().members();
        if (cluster.allows(Feature.EXEMPT_USAGE)) {
            entry.setExemption(
                    Exemption.newBuilder().setPrefix(accountOf(entry)).setLimitBytes(limitBytes()));
        } else if (cluster.allows(Feature.NOSPACE_EXEMPTION)) {
            entry.setNospaceExempt(true);
        }
    }

    static boolean isMarked(InternalRaftRequest entry) {
        return entry.hasExemption() || entry.getNospaceExempt();
    }

    /** Returns a marked entry that is charged even if there is no alarm when it is applied. */
    static InternalRaftRequest forFullStore(InternalRaftRequest entry) {
        if (!entry.hasExemption()) return entry;
        return entry.toBuilder()
                .setExemption(entry.getExemption().toBuilder().setStoreFull(true))
                .build();
    }

    /**
     * Returns whether the account of a marked entry has room for all its puts. This keeps the others out of the log.
     */
    boolean hasRoom(InternalRaftRequest entry, State state) {
        long cost = entry.hasLeaseGrant() ? ExemptUsage.LEASE_BYTES : ExemptUsage.costOf(puts(entry), state);
        return ExemptUsage.of(state).usedBytes(accountOf(entry), state) + cost <= limitBytes();
    }

    /** Returns whether an entry grants a lease, or puts keys and only under the prefixes. */
    private boolean covers(InternalRaftRequestOrBuilder entry) {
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

    /** Returns the prefix that names the account. A transaction is charged to the prefix of its first put. */
    private ByteString accountOf(InternalRaftRequestOrBuilder entry) {
        return puts(entry).findFirst().flatMap(this::prefixOf).orElse(ByteString.EMPTY);
    }

    /**
     * Returns the limit of each account on the member with the least room. A replica and a member that is out of
     * service for lack of space do not count, because the cluster does without them.
     */
    private long limitBytes() {
        var connections = member.connections();
        var cluster = member.state().members();
        long totalBytes = connections.healthOf(member.memberId()).measured().getExemptLimitBytes();
        for (var peer : cluster.all()) {
            if (!connections.isConnected(peer.getID()) || cluster.isReplica(peer.getID())) continue;
            var report = connections.healthOf(peer.getID());
            if (report.measured().hasExemptLimitBytes() && !lacksSpaceToServe(report)) {
                totalBytes = Math.min(totalBytes, report.measured().getExemptLimitBytes());
            }
        }
        return totalBytes / (prefixes.size() + 1);
    }

    private static boolean lacksSpaceToServe(HealthReport report) {
        return report.problems().stream().anyMatch(problem -> problem.error() == EtcdError.MEMBER_NO_SPACE);
    }
}
