package io.actd.statemachine;

import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.RequestId;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Permissions;
import org.jspecify.annotations.Nullable;

/** Completes and checks commands on the member that proposes them. Nothing here changes the state. Thread-safe. */
public record Proposals(StateView view) {
    /** Returns the {@code unix_millis} for a command that is proposed now: 0 until all members know that field. */
    public long unixMillis() {
        return unixMillis(view.members().version());
    }

    /** Like {@link #unixMillis()}, for a cluster whose members all support this version. */
    public long unixMillis(@Nullable ServerVersion version) {
        return version != null && version.has(Feature.EXTENSIONS)
                ? view.current.clock().epochMillis()
                : 0;
    }

    /** Lets each {@link ApplyStep#prepare step} add its fields to the entry of a client's command. */
    public void prepare(InternalRaftRequest.Builder entry, Command command, @Nullable RequestId id) {
        var state = view.current;
        for (var step : state.steps) step.prepare(state, entry, command, id);
    }

    /** Returns whether an entry is a retry that a step would answer without running its command. Blocking I/O. */
    public boolean hasResult(InternalRaftRequest entry) {
        return view.readTables(state -> state.steps.stream().anyMatch(step -> step.hasResult(state, entry)));
    }

    /**
     * Evaluates a command for which this member has no space, and returns whether it is a reason to raise NOSPACE.
     * Blocking I/O.
     *
     * @throws RequestException if the command would be rejected anyway
     */
    public boolean mayRaiseAlarm(Command command, InternalRaftRequest entry, Permissions caller) {
        return view.readTables(state -> {
            state.evaluate(command, entry, caller);
            return state.steps.stream().allMatch(step -> step.mayRaiseAlarm(state, entry));
        });
    }

    /**
     * Reads the records that a command would need if it were applied now, and so has them repaired. Blocking I/O.
     *
     * @throws io.actd.persistence.backend.CorruptStoreException if one remains damaged
     */
    public void verifyRecords(Command command, InternalRaftRequest entry, Permissions caller) {
        try {
            view.readTables(state -> state.evaluate(command, entry, caller));
        } catch (RequestException e) {
            // Only the applier may reject the command, because this state may be outdated.
        }
    }

    /** Returns whether this member acts on a field of {@link InternalRaftRequest} other than the command. */
    public boolean knowsField(int number) {
        return view.current.foreignFields.stream().noneMatch(field -> field.getNumber() == number);
    }
}
