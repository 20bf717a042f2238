package io.actd.peer;

import io.actd.environment.Memory;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;

/**
 * Sends messages to the {@link PeerInbox}es of other members, by {@link Link}s and by Artery. It takes their addresses from the applied
 * membership, and from members that joined later and introduce themselves. So it works whether or not Pekko's cluster
 * has formed.
 *
 * <p>Messages that wait for a peer are bounded in bytes by its {@link Outbox}, and in number by the link's queue or Artery's. A
 * message beyond these bounds is dropped, and {@link LossWatch} notices that.
 */
final class TcpTransport implements PeerTransport {
    /** Once so many peers are known, members that introduce themselves are ignored. */
    private static final int MOST_PEERS = 64;

    private static final AtomicLong LINKS = new AtomicLong();

    private record Doors(ActorRef<Link.Command> link, Outbox peers, Outbox snapshots) {
        void close() {
            link.tell(Link.Order.CLOSE);
            peers.close();
            snapshots.close();
        }
    }

    private final PeerIdentity self;
    private final ActorSystem<?> system;
    private final PeerListener listener;
    private final Address ownAddress;
    private final ActorRefResolver resolver;
    private final ActorRef<ClusterView.Command> clusterView;
    private final Memory.Share memory;
    private final PeerMetrics metrics;
    private final Complaints complaints;
    private final Envelopes envelopes;
    /** Outboxes of all known peers. Guarded by the lock on {@code this}. */
    private final Map<Address, Doors> byAddress = new HashMap<>();
    /** Outboxes by member id. Replaced as a whole, with the lock on {@code this} held. */
    private volatile Map<Long, Doors> doors = Map.of();

    TcpTransport(
            PeerIdentity self,
            ActorSystem<?> system,
            PeerListener listener,
            ActorRef<ClusterView.Command> clusterView,
            Memory.Share memory,
            PeerMetrics metrics,
            Complaints complaints) {
        this.self = self;
        this.system = system;
        this.listener = listener;
        this.ownAddress = system.address();
        this.resolver = ActorRefResolver.get(system);
        this.clusterView = clusterView;
        this.memory = memory;
        this.metrics = metrics;
        this.complaints = complaints;
        this.envelopes = new Envelopes(self.clusterId());
    }

    @Override
    public synchronized void members(Collection<PeerAddress> members) {
        var known = new HashMap<Long, Doors>();
        for (var member : members) {
            var url = PeerUrl.canonical(member.peerUrls());
            if (url.isEmpty()) {
                complain(member, "have no address among them that can be used");
                continue;
            }
            var address = url.get().address(system.name());
            if (member.memberId() != self.memberId()) {
                if (!isFormerSelf(address)) known.put(member.memberId(), doors(url.get()));
            } else if (!address.equals(ownAddress)) {
                complain(member, "do not lead to this process, whose address is " + ownAddress);
            }
        }
        doors = known;
        byAddress.values().removeIf(old -> {
            boolean gone = !known.containsValue(old);
            if (gone) old.close();
            return gone;
        });
        clusterView.tell(new ClusterView.Members(members));
    }

    @Override
    public synchronized void introduce(PeerAddress stranger) {
        var url = PeerUrl.canonical(stranger.peerUrls());
        if (url.isEmpty() || doors.containsKey(stranger.memberId()) || doors.size() >= MOST_PEERS) return;
        var address = url.get().address(system.name());
        if (isFormerSelf(address)) return;
        var known = new HashMap<>(doors);
        known.put(stranger.memberId(), doors(url.get()));
        doors = known;
    }

    /**
     * True if the address is that of this process. After a lost disk a new member may start at the old address; it then
     * finds both members in the log.
     */
    private boolean isFormerSelf(Address address) {
        return address.equals(ownAddress);
    }

    private void complain(PeerAddress member, String text) {
        complaints.about(
                "URLs " + member.memberId(),
                "peer URLs " + member.peerUrls() + " of member " + Long.toHexString(member.memberId()) + " " + text);
    }

    /** A link is a system actor, so that it outlives the member's actors and sends their last words. */
    private Doors doors(PeerUrl url) {
        return byAddress.computeIfAbsent(url.address(system.name()), to -> {
            var behavior = Link.create(url, inbox(to, TcpNetwork.PEERS), listener);
            var link = system.systemActorOf(behavior, "link-" + LINKS.incrementAndGet(), Props.empty());
            return new Doors(
                    link, new Outbox(link.narrow(), memory), new Outbox(inbox(to, TcpNetwork.SNAPSHOTS), memory));
        });
    }

    private ActorRef<Outbox.Posted> inbox(Address address, String name) {
        return resolver.resolveActorRef(address + "/user/" + name);
    }

    @Override
    public void send(PeerMessage message) {
        long to = message.to();
        var peer = doors.get(to);
        if (peer == null) {
            metrics.sendFailed(to);
            return;
        }
        var packets = envelopes.packets(message);
        if (packets.isEmpty()) tooLong(to);
        var outbox = message instanceof PeerMessage.SnapshotChunk ? peer.snapshots() : peer.peers();
        if (!outbox.hasRoom(packets.stream().mapToLong(Packet::bytes).sum())) {
            system.deadLetters().tell(new Outbox.Posted(envelopes.uncut(message), outbox, 0));
            return;
        }
        for (var packet : packets) {
            outbox.post(packet);
            metrics.sent(to, packet.bytes());
        }
    }

    private void tooLong(long to) {
        metrics.sendFailed(to);
        complaints.about(
                "long " + to,
                "a message to member " + Long.toHexString(to) + " was not sent: longer than "
                        + Envelopes.MAX_LETTER_BYTES + " bytes");
    }
}
