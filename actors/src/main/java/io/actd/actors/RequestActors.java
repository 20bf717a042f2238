package io.actd.actors;

import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.cluster.PeerListUpdater;
import io.actd.actors.cluster.StatusExchange;
import io.actd.actors.forwarding.LeaderForwarder;
import io.actd.actors.lease.Lessor;
import io.actd.actors.peer.PeerQueries;
import io.actd.actors.raft.RaftNode;
import io.actd.actors.watch.WatchHub;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What the {@link MemberFacade} passes requests to. These actors start first, because the others make requests as soon
 * as they run.
 */
record RequestActors(
        ActorRef<RaftNode.Command> raftNode,
        ActorRef<Lessor.Command> lessor,
        ActorRef<LeaderForwarder.Command> forwarder,
        ActorRef<WatchHub.Command> watchHub,
        ActorRef<StoreFlusher.Command> flusher,
        PeerListUpdater peerList,
        PeerQueries queries,
        StatusExchange statuses) {}
