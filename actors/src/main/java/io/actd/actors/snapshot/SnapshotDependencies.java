package io.actd.actors.snapshot;

import io.actd.actors.api.SnapshotMetrics;
import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerTransport;
import io.actd.persistence.environment.Environment;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.snapshot.StoreDirectories;

/** What the snapshot senders and the snapshot receiver of one member share. */
public record SnapshotDependencies(
        PeerIdentity self,
        PeerTransport peers,
        StateMachine machine,
        StoreDirectories stores,
        SnapshotRoom room,
        Environment environment,
        SnapshotSettings settings,
        SnapshotMetrics metrics) {}
