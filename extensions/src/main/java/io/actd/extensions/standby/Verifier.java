package io.actd.extensions.standby;

import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.extension.StandbyState;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares the hash of this member's history with that of the source. Blocking. */
record Verifier(LocalMember member, SourceClient source) {
    private static final Logger log = LoggerFactory.getLogger(Verifier.class);
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);
    private static final int ATTEMPTS = 3;

    /**
     * A comparison that has found no difference.
     *
     * @param change records an agreement in the replicated state
     * @param note for the operator
     */
    record Result(StandbyState.Builder change, String note) {}

    /**
     * Succeeds if any member of the source agrees. A difference must show repeatedly, because the hash of etcd can
     * depend on how far its last compaction has come.
     *
     * @throws StandbyException.Diverged if all members that respond differ
     */
    Result verify() {
        for (int attempt = 1; ; attempt++) {
            try {
                return compareWithAny();
            } catch (StandbyException e) {
                if (attempt == ATTEMPTS) throw e;
                member.pause(StandbyTasks.INTERVAL);
            }
        }
    }

    /** Asks the source's leader last, because a hash can delay the writes of the member that computes it. */
    private Result compareWithAny() {
        int members = member.settings.endpoints().size();
        var differing = new TreeMap<URI, String>();
        RuntimeException failure = new StandbyException("the leader of the source has changed");
        for (int i = 0; i < 2 * members; i++, source.rotate()) {
            try {
                if (differing.containsKey(source.endpoint()) || (i < members && members > 1 && isLeader())) continue;
                var result = compare(differing);
                if (result != null) return result;
            } catch (RpcException | RpcClient.AuthenticationException e) {
                failure = e;
            }
        }
        if (differing.isEmpty()) throw failure;
        var verdict = differing.size() > 1
                ? "the standby differs from " + differing.size() + " members of the source"
                : "the standby differs from the only member of the source that it could ask, so either may be wrong";
        throw new StandbyException.Diverged(verdict + ": " + String.join("; ", differing.values()));
    }

    private boolean isLeader() {
        var status = source.status();
        return status.getLeader() == status.getHeader().getMemberId();
    }

    /** Returns null if the connected member differs, and then adds it to {@code differing}. */
    private @Nullable Result compare(Map<URI, String> differing) {
        member.awaitRevision(source.header(member).getRevision(), CATCH_UP_TIMEOUT);
        var theirs = source.client()
                .call(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance(), SourceClient.SCAN_TIMEOUT);
        long revision = theirs.getHashRevision() > 0
                ? theirs.getHashRevision()
                : theirs.getHeader().getRevision();
        member.awaitRevision(revision, CATCH_UP_TIMEOUT);
        var hash = member.store().compactor().incrementalHash(revision, theirs.getCompactRevision());
        while (hash.step()) member.requireOpen();
        int ours = hash.value()
                .orElseThrow(() -> new StandbyException("a compaction has interrupted the comparison of the hashes"));
        var change = StandbyState.newBuilder();
        if (ours == theirs.getHash()) {
            var note = "The hashes agree at revision " + revision + ".";
            if (!differing.isEmpty()) {
                note += " These members of the source differ from both " + source.endpoint() + " and the standby: "
                        + differing.keySet();
                log.warn("{}", note);
            }
            return new Result(
                    change.setVerifiedRevision(revision)
                            .setVerifiedUnixMillis(member.environment.clock().epochMillis()),
                    note);
        }
        // In these two cases, the releases of etcd hash different records.
        long keys = member.store()
                .reader()
                .optimisticRead(revision)
                .count(KeyRange.of(SourceClient.ZERO, SourceClient.ZERO));
        if ((revision == theirs.getCompactRevision() || keys == 0) && keys == source.keyCount(revision)) {
            return new Result(
                    change,
                    "The hashes cannot be compared until the source has a new key or revision. Both sides have " + keys
                            + " keys.");
        }
        differing.put(
                source.endpoint(),
                "%s has the hash %s at revision %d, and the standby %s"
                        .formatted(
                                source.endpoint(),
                                Integer.toUnsignedString(theirs.getHash()),
                                revision,
                                Integer.toUnsignedString(ours)));
        return null;
    }
}
