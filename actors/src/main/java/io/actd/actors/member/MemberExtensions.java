package io.actd.actors.member;

import io.actd.actors.api.MemberListener;
import io.actd.statemachine.StateExtension;
import java.util.List;

/** What the extensions add to the state machine and the actors of a member. */
public record MemberExtensions(
        List<StateExtension> state, List<MemberListener> listeners, MembershipController controller) {
    /** For a member that has only what etcd has. */
    public static final MemberExtensions NONE = new MemberExtensions(List.of(), List.of(), MembershipController.NONE);

    public MemberExtensions {
        state = List.copyOf(state);
        listeners = List.copyOf(listeners);
    }
}
