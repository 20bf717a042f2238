package io.actd.simulation.cluster;

import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerListener;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerNetwork;
import io.actd.actors.peer.PeerTransport;
import io.actd.raft.Message;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The network between members. Every message takes a random time, and may be lost, come twice or overtake another. Each direction
 * between two members may be cut.
 */
public final class SimulatedNetwork {
    private static final long USUAL_NANOS = 500_000;

    /** The process that now listens under a member id. */
    private record Endpoint(VirtualProcess process, PeerListener listener) {}

    /** One direction between two members. */
    public record Link(long from, long to) {}

    /** Gets every message that is sent, before it is lost or delivered. */
    @FunctionalInterface
    public interface Tap {
        void sent(PeerMessage message);
    }

    private final RunQueue queue;
    private final SplittableRandom random;
    private final VirtualProcess wire;
    private final Tap tap;
    private final Map<Long, Endpoint> endpoints = new HashMap<>();
    private final Map<Link, Long> lastArrival = new HashMap<>();
    private final Map<Link, Integer> cuts = new HashMap<>();
    private final Map<Link, Long> cutOff = new HashMap<>();
    /** In the order of their begins, so that the order of random choices is always the same. */
    private final List<NetworkFaultWindow> fronts = new ArrayList<>();

    private long delivered;
    private long lost;

    public SimulatedNetwork(RunQueue queue, SplittableRandom random, Tap tap) {
        this.queue = queue;
        this.random = random;
        this.tap = tap;
        this.wire = new VirtualProcess("net", queue, 1);
    }

    /** The network for a process of a member. */
    public PeerNetwork of(VirtualProcess process) {
        return (guardian, self, listener) -> open(process, self.memberId(), listener);
    }

    /** The network for a process at a wrong address: it can send messages, but receives none. */
    PeerNetwork elsewhere(VirtualProcess process) {
        return (guardian, self, listener) -> new Transport(process, message -> {});
    }

    PeerTransport open(VirtualProcess process, long memberId, PeerListener listener) {
        endpoints.put(memberId, new Endpoint(process, listener));
        // Its connections are new, so its messages may overtake those of the process before it.
        lastArrival.keySet().removeIf(link -> link.from() == memberId);
        return new Transport(process, tap);
    }

    /** Begins bad weather on some links. A link may have several: each affects messages independently, and delays add up. */
    public NetworkFaultWindow comesUp(NetworkFaults weather, Predicate<Link> where) {
        var front = new NetworkFaultWindow(weather, where, random);
        fronts.add(front);
        return front;
    }

    public void passes(NetworkFaultWindow front) {
        fronts.remove(front);
    }

    /** Cuts one direction. Cuts add up: each is undone by one {@link #mend}. */
    public void cut(Link link) {
        cuts.merge(link, 1, Integer::sum);
    }

    public void mend(Link cut) {
        cuts.computeIfPresent(cut, (link, times) -> times == 1 ? null : times - 1);
    }

    /** True if nothing cuts that direction. */
    boolean reaches(long from, long to) {
        return !cuts.containsKey(new Link(from, to));
    }

    /** The number of messages that were lost because this direction was cut. */
    public long cutOff(Link link) {
        return cutOff.getOrDefault(link, 0L);
    }

    public long delivered() {
        return delivered;
    }

    public long lost() {
        return lost;
    }

    private final class Transport implements PeerTransport {
        private final VirtualProcess process;
        private final Tap tap;
        private @Nullable Set<Long> members;

        Transport(VirtualProcess process, Tap tap) {
            this.process = process;
            this.tap = tap;
        }

        @Override
        public void send(PeerMessage message) {
            if (!process.isAlive()) return;
            tap.sent(message);
            boolean known = members == null || members.contains(message.to());
            if (!known) return;
            var over = frontsOver(message);
            if (isCut(message) || any(over, NetworkFaultWindow::loses)) {
                lost++;
                return;
            }
            post(message, over);
            if (mayComeTwice(message) && any(over, NetworkFaultWindow::repeats)) post(message, over);
        }

        @Override
        public void members(Collection<PeerAddress> now) {
            members = now.stream().map(PeerAddress::memberId).collect(Collectors.toCollection(HashSet::new));
        }

        @Override
        public void introduce(PeerAddress stranger) {
            if (members != null) members.add(stranger.memberId());
        }
    }

    /**
     * Whether a message may be delivered twice. The transport promises at most once, but the rules of Raft must tolerate
     * repetitions. Only a forwarded command of a client must not come twice, because it would be executed twice.
     */
    private static boolean mayComeTwice(PeerMessage message) {
        return !(message instanceof PeerMessage.Raft raft && raft.message() instanceof Message.ForwardedProposal);
    }

    private List<NetworkFaultWindow> frontsOver(PeerMessage message) {
        var link = new Link(message.from(), message.to());
        return fronts.stream().filter(front -> front.liesOn(link)).toList();
    }

    /** Whether any of the fronts affects the message. It asks all of them, because each counts its messages. */
    private static boolean any(List<NetworkFaultWindow> fronts, Predicate<NetworkFaultWindow> does) {
        boolean any = false;
        for (var front : fronts) any |= does.test(front);
        return any;
    }

    private boolean isCut(PeerMessage message) {
        var link = new Link(message.from(), message.to());
        if (!cuts.containsKey(link)) return false;
        cutOff.merge(link, 1L, Long::sum);
        return true;
    }

    private void post(PeerMessage message, List<NetworkFaultWindow> over) {
        var link = new Link(message.from(), message.to());
        long usual = USUAL_NANOS / 2 + random.nextLong(USUAL_NANOS);
        long slow = over.stream().mapToLong(NetworkFaultWindow::delayNanos).sum();
        long arrival = queue.now() + usual + slow;
        if (!any(over, NetworkFaultWindow::letsOvertake)) {
            arrival = Math.max(arrival, lastArrival.getOrDefault(link, 0L));
            lastArrival.put(link, arrival);
        }
        wire.after(arrival - queue.now(), "wire", () -> arrive(message));
    }

    private void arrive(PeerMessage message) {
        var endpoint = endpoints.get(message.to());
        boolean cut = isCut(message);
        if (cut || endpoint == null || !endpoint.process.isAlive()) {
            lost++;
            return;
        }
        delivered++;
        var trace = queue.trace();
        trace.mix(MessageText.digest(message));
        if (trace.isRead()) trace.note(queue.now(), endpoint.process.name(), MessageText.of(message));
        endpoint.process.soon("peer", () -> endpoint.listener.onMessage(message));
    }
}
