package io.actd.persistence.state;

import io.actd.protocol.SequentialKeys;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import java.util.List;

/** Turns the puts of a command with {@code put_options} into the plain puts that they stand for. */
public final class PutRewriter {
    private PutRewriter() {}

    /**
     * Returns the command with the final key and lease in each put. It keeps its options, so it must not be rewritten again.
     *
     * @param revision the revision that the command creates if it writes
     */
    public static InternalRaftRequest rewrite(InternalRaftRequest command, long revision) {
        if (!command.hasPutOptions()) return command;
        var options = command.getPutOptions();
        var rewritten = command.toBuilder();
        if (options.getSequential()) {
            if (command.hasPut()) rewritten.setPut(SequentialKeys.name(command.getPut(), revision));
            if (command.hasTxn()) rewritten.setTxn(SequentialKeys.name(command.getTxn(), revision));
        }
        if (options.getTtlSeconds() > 0) puts(rewritten).forEach(put -> put.setLease(options.getLeaseId()));
        return rewritten.build();
    }

    /** Returns whether any put of the command, in any branch, names a lease or keeps the current one. */
    public static boolean usesLease(InternalRaftRequest command) {
        return puts(command.toBuilder()).stream().anyMatch(put -> put.getLease() != 0 || put.getIgnoreLease());
    }

    private static List<PutRequest.Builder> puts(InternalRaftRequest.Builder command) {
        if (command.hasPut()) return List.of(command.getPutBuilder());
        if (!command.hasTxn()) return List.of();
        var puts = SequentialKeys.puts(command.getTxnBuilder().getSuccessBuilderList());
        puts.addAll(SequentialKeys.puts(command.getTxnBuilder().getFailureBuilderList()));
        return puts;
    }
}
