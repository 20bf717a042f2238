package io.actd.actors.snapshot;

import io.actd.actors.api.SnapshotMetrics;
import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerTransport;
import io.actd.persistence.environment.Clock;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.snapshot.SnapshotEncoder;

/** The dependencies that all snapshot senders of one member share. */
public record SnapshotSource(
        StateMachine state,
        PeerIdentity self,
        PeerTransport peers,
        Clock clock,
        SnapshotSettings settings,
        SnapshotMetrics metrics) {
    SnapshotEncoder openEncoder() {
        return SnapshotEncoder.of(state, self.clusterId(), settings.chunkBytes());
    }
}
