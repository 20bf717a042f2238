package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.InternalRaftRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Adds the effects of {@code put_options} to a command: it grants the {@link LeaseView.LeaseInfo#isImplicit implicit}
 * lease of a put with a TTL, and keeps a sequential put from overwriting a key. It also revokes an implicit lease when
 * any command takes its last key away, so there are never more implicit leases than keys. Writer thread only.
 */
final class PutOptionsExecutor {
    private final MvccStore store;
    private final LeaseTable leases;

    /** The leases that have lost a key to the current command. */
    private final Set<Long> shrunk = new TreeSet<>();

    PutOptionsExecutor(MvccStore store, LeaseTable leases) {
        this.store = store;
        this.leases = leases;
        leases.onDetached(shrunk::add);
    }

    /**
     * Executes a command that {@link PutRewriter} has rewritten.
     *
     * @param plain executes the command as if it had no options
     */
    CommandResult execute(InternalRaftRequest command, Function<InternalRaftRequest, CommandResult> plain) {
        var result = command.hasPutOptions() ? executeWithOptions(command, plain) : plain.apply(command);
        return shrunk.isEmpty() ? result : revokeUnused(result);
    }

    private CommandResult executeWithOptions(
            InternalRaftRequest command, Function<InternalRaftRequest, CommandResult> plain) {
        var options = command.getPutOptions();
        if (options.getTtlSeconds() > LeaseExecutor.MAX_TTL_SECONDS)
            return CommandResult.failure(EtcdError.LEASE_TTL_TOO_LARGE);
        var before = new TxnReadView(store);
        var keys = command.hasPut()
                ? List.of(command.getPut().getKey())
                : keysPut(TxnPath.choose(before, command.getTxn()));
        if (options.getSequential() && keys.stream().anyMatch(key -> before.modRevision(key) != 0))
            return CommandResult.failure(EtcdError.SEQUENTIAL_KEY_EXISTS);
        if (options.getTtlSeconds() <= 0 || keys.isEmpty()) return plain.apply(command);

        long leaseId = options.getLeaseId();
        if (leases.exists(leaseId)) return CommandResult.failure(EtcdError.LEASE_EXISTS);
        leases.grant(leaseId, options.getTtlSeconds(), leaseId);
        var result = plain.apply(command);
        if (hasKeys(leaseId)) return result.with(new LeaseChange.Granted(leaseId, options.getTtlSeconds(), leaseId));
        leases.remove(leaseId);
        return result;
    }

    private static List<ByteString> keysPut(TxnPath path) {
        var keys = new ArrayList<ByteString>();
        for (var op : path.ops()) {
            if (op.hasRequestPut()) keys.add(op.getRequestPut().getKey());
        }
        for (var nested : path.nested()) keys.addAll(keysPut(nested));
        return keys;
    }

    /** Runs after the whole command, because a txn may take one key from a lease and attach another. */
    private CommandResult revokeUnused(CommandResult result) {
        var changes = new ArrayList<>(result.leaseChanges());
        for (long leaseId : shrunk) {
            var lease = leases.find(leaseId);
            if (lease == null || !lease.isImplicit() || hasKeys(leaseId)) continue;
            leases.remove(leaseId);
            changes.add(new LeaseChange.Revoked(leaseId));
        }
        shrunk.clear();
        return result.with(List.copyOf(changes));
    }

    private boolean hasKeys(long leaseId) {
        return leases.keysOf(leaseId).iterator().hasNext();
    }
}
