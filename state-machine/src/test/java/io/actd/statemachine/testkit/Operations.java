package io.actd.statemachine.testkit;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.statemachine.StateView;
import io.actd.statemachine.auth.AuthChecks;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.range.DeferredResponse;
import org.jspecify.annotations.Nullable;

/** Runs single steps of operations against a state machine, without a request processor. */
public final class Operations {
    private Operations() {}

    /** Returns the error with which the validation fails, or null. */
    public static @Nullable EtcdError validate(Operation operation, int maxTxnOps) {
        try {
            operation.validate(new RequestLimits(1 << 20, maxTxnOps, 0));
            return null;
        } catch (RequestException e) {
            return e.error();
        }
    }

    /** Validates and runs a query, and reads its whole response. */
    public static Outcome read(StateView machine, Query query) {
        try {
            query.validate(new RequestLimits(1 << 20, 1000, 0));
            return Outcome.success(machine.read(state -> {
                var result = query.read(state, root(machine));
                return result.deferred() == null
                        ? result.response()
                        : result.deferred().readAll();
            }));
        } catch (RequestException e) {
            return e.toFailure();
        }
    }

    /** Runs a query of key-values without reading them. */
    public static DeferredResponse locate(StateView machine, Query query) {
        return query.read(machine.current(), root(machine)).deferred();
    }

    /** Returns whether other requests must not queue behind the query. */
    public static boolean isLong(StateView machine, Query query) {
        return query.cost(machine.current()).work() != Operation.Work.LOOKUP
                || !locate(machine, query).isSmall();
    }

    /** Returns all permissions. */
    public static Permissions root(StateView machine) {
        return new AuthChecks(
                machine.auth(), () -> AuthInfo.MEMBER, machine.leases(), machine.members(), AuthChecks.Mode.FULL);
    }
}
