package io.actd.extensions.standby;

import io.actd.protocol.EtcdError;
import io.actd.protocol.FenceIds;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmType;
import io.actd.requests.CallContext;
import io.actd.statemachine.operation.Operation.Idempotence;
import io.actd.statemachine.operation.Operation.Kind;
import io.actd.statemachine.operation.Operation.Priority;
import java.util.Objects;

/**
 * The side of a {@link Fence} in a source that is actd. The alarm stops only writes, but the standby may already have
 * newer data. So reads are refused too, except those with which that standby completes its takeover.
 */
final class FencedSource {
    private FencedSource() {}

    /** @throws RequestException with {@code FENCED} if the call reads keys or leases of a fenced cluster */
    static void requireUnfenced(CallContext call) {
        var state = call.member().state();
        if (!state.alarms().any(AlarmType.CORRUPT) || !readsData(call)) return;
        var fences = state.alarms().active(AlarmType.CORRUPT).stream()
                .map(AlarmMember::getMemberID)
                .filter(id ->
                        FenceIds.isFence(id) && state.members().all().stream().noneMatch(each -> each.getID() == id))
                .map(Fence::standbyName)
                .toList();
        var caller = Objects.requireNonNullElse(call.caller().apiVersion(), "");
        EtcdError.FENCED.throwIf(!fences.isEmpty() && !fences.contains(caller));
    }

    /** An operator can still inspect the cluster, back it up, and lift the fence. */
    private static boolean readsData(CallContext call) {
        var policy = call.policy();
        return policy.idempotence() == Idempotence.READ_ONLY
                && policy.priority() != Priority.STATUS
                && policy.priority() != Priority.ADMIN
                && policy.kind() != Kind.ADMIN
                && policy.kind() != Kind.BACKUP;
    }
}
