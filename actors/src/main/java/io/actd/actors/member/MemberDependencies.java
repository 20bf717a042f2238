package io.actd.actors.member;

import io.actd.actors.api.MemberListener;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.peer.PeerNetwork;
import io.actd.persistence.environment.Environment;
import java.util.ArrayList;

/**
 * The environment, storage, network, metrics and extensions that a member uses.
 *
 * @param network connects it to the other members
 */
public record MemberDependencies(
        Environment environment,
        StorageSettings storage,
        PeerNetwork network,
        MemberMetrics metrics,
        MemberExtensions extensions) {
    /** Returns the receiver of the member's events, which passes them to the metrics and to the extensions. */
    public MemberListener listener() {
        var listeners = new ArrayList<MemberListener>(extensions.listeners());
        listeners.addFirst(metrics);
        return MemberListener.all(listeners);
    }
}
