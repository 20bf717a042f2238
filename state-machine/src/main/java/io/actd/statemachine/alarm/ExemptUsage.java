package io.actd.statemachine.alarm;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.ExemptAccounts;
import io.actd.protocol.api.ExemptAccounts.Account;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Command.Effect;
import io.actd.statemachine.operation.Command.Writes;
import io.actd.statemachine.operation.State;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the commands that are exempt from NOSPACE have added to a full store. Each prefix has an account, and the lease
 * grants have that of the empty prefix. The accounts are replicated, so neither a restart nor a second member gives a
 * client more room. Modified by the writer thread, readable from any thread.
 *
 * <p>The costs bound the disk space plus the heap. They decide the result of an entry, so a change needs a feature.
 */
public final class ExemptUsage {
    /** The cost of a lease, in bytes. */
    public static final long LEASE_BYTES = 512;

    /** The cost of a revision without its key and value. It includes a lease, which a put may create. */
    private static final long REVISION_BYTES = 512 + LEASE_BYTES;

    /** A key is in its record, in the index, and twice in the lease table. */
    private static final int KEY_COPIES = 4;

    private static final byte[] RECORD = RecordCodec.utf8("actd_exempt_usage");

    private final BufferedBackend backend;

    /** [persistent] Empty if the store has not been full since the last alarm ended. */
    private volatile List<Account> accounts;

    /** Loads the accounts. */
    public ExemptUsage(BufferedBackend backend) {
        this.backend = backend;
        var stored = backend.get(Bucket.META, RECORD);
        this.accounts = stored == null
                ? List.of()
                : RecordCodec.parse(ExemptAccounts.parser(), stored, Bucket.META)
                        .getAccountsList();
    }

    /** Returns the accounts of a state. */
    public static ExemptUsage of(State state) {
        return state.table(ExemptUsage.class);
    }

    /** Returns the cost of these puts, in bytes. */
    public static long costOf(Stream<PutRequest> puts, State state) {
        return puts.mapToLong(put -> costOf(
                        put.getKey().size(),
                        put.getIgnoreValue()
                                ? state.store().index().liveBytes(put.getKey())
                                : put.getValue().size()))
                .sum();
    }

    private static long costOf(long keyBytes, long valueBytes) {
        return REVISION_BYTES + KEY_COPIES * keyBytes + valueBytes;
    }

    /** Returns the sum of all accounts, in bytes. */
    public long totalBytes() {
        return accounts.stream().mapToLong(Account::getUsedBytes).sum();
    }

    /** Returns what an account has used, in bytes. The grants are never charged for more leases than exist. */
    public long usedBytes(ByteString prefix, State state) {
        long charged = accounts.stream()
                .filter(account -> account.getPrefix().equals(prefix))
                .mapToLong(Account::getUsedBytes)
                .sum();
        return prefix.isEmpty()
                ? Math.min(charged, LEASE_BYTES * LeaseTable.of(state).count())
                : charged;
    }

    /**
     * Returns an effect that also charges the account of its entry, if that is exempt and the store is full.
     *
     * @throws io.actd.protocol.RequestException with {@code NO_SPACE} if the account would exceed the entry's limit
     */
    public Effect charging(Effect effect, InternalRaftRequest entry, State state) {
        if (!entry.hasExemption() || !(effect.writes() instanceof Writes.Operations writes)) return effect;
        var exemption = entry.getExemption();
        if (!exemption.getStoreFull() && !AlarmTable.of(state).any(AlarmType.NOSPACE)) return effect;
        var puts = writes.ops().stream().filter(RequestOp::hasRequestPut).map(RequestOp::getRequestPut);
        long cost = entry.hasLeaseGrant() ? LEASE_BYTES : costOf(puts, state);
        if (cost == 0) return effect;
        long used = usedBytes(exemption.getPrefix(), state) + cost;
        EtcdError.NO_SPACE.throwIf(used > exemption.getLimitBytes());
        return Effect.writing(writes, () -> {
            var result = effect.apply();
            update(Account.newBuilder()
                    .setPrefix(exemption.getPrefix())
                    .setUsedBytes(used)
                    .build());
            return result;
        });
    }

    /** Closes the accounts when the alarm has ended, and credits them with what a compaction has removed. */
    public void onApplied(InternalRaftRequest entry, State state) {
        if (accounts.isEmpty()) return;
        if (entry.hasCompaction()) {
            store(accounts.stream().map(account -> compacted(account, state)).toList());
        } else if (entry.getAlarm().getAction() == AlarmAction.DEACTIVATE
                && !AlarmTable.of(state).any(AlarmType.NOSPACE)) {
            store(List.of());
        }
    }

    /** Once all writes of an account are compacted, it pays at most for the keys that its prefix has. */
    private static Account compacted(Account account, State state) {
        if (account.getPrefix().isEmpty() || changedSinceCompaction(account.getPrefix(), state)) {
            return account;
        }
        long liveCost = 0;
        var keys = state.store()
                .index()
                .keys(KeyRange.ofPrefix(account.getPrefix()))
                .ascendingLive();
        while (liveCost < account.getUsedBytes() && keys.next()) {
            var history = keys.history();
            if (history.isLive()) liveCost += costOf(keys.key().length, history.liveBytes - keys.key().length);
        }
        return account.toBuilder()
                .setUsedBytes(Math.min(liveCost, account.getUsedBytes()))
                .build();
    }

    /** A key that was deleted after the compacted revision still takes its space. */
    private static boolean changedSinceCompaction(ByteString prefix, State state) {
        long compacted = state.store().compactedRevision();
        var keys = state.store().index().keys(KeyRange.ofPrefix(prefix)).ascendingChangedAfter(compacted);
        while (keys.next()) {
            if (keys.history().lastChange() > compacted) return true;
        }
        return false;
    }

    private void update(Account changed) {
        var others = accounts.stream().filter(account -> !account.getPrefix().equals(changed.getPrefix()));
        store(Stream.concat(others, Stream.of(changed)).toList());
    }

    private void store(List<Account> changed) {
        accounts = changed;
        if (changed.isEmpty()) {
            backend.delete(Bucket.META, RECORD);
        } else {
            var record = ExemptAccounts.newBuilder().addAllAccounts(changed).build();
            backend.put(Bucket.META, RECORD, record.toByteArray());
        }
    }
}
