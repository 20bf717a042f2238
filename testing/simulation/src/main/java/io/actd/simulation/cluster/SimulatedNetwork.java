package io.actd.simulation.cluster;

import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerListener;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerNetwork;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.peer.Reachability;
import io.actd.raft.Message;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The network between members. Every message has a random latency, and may be dropped, duplicated or reordered. Each
 * direction between two members can be disconnected, and has a Stream and a Pipeline, which are ordered separately.
 */
public final class SimulatedNetwork {
    private static final long MEAN_LATENCY_NANOS = 500_000;

    /** The process that currently listens under a member id. */
    private record Endpoint(VirtualProcess process, PeerListener listener, Transport transport, Queue<Runnable> inbox) {
        /** Calls the listener in the order of these calls, although the tasks of a process run in any order. */
        void tell(Consumer<PeerListener> call) {
            inbox.add(() -> call.accept(listener));
            process.submit("peer", () -> inbox.remove().run());
        }
    }

    private record Channel(Link link, boolean pipeline) {}

    /** One direction between two {@linkplain Host#address addresses}. */
    public record Link(long from, long to) {}

    /** Observes every message when it is sent, before it is dropped or delivered. */
    @FunctionalInterface
    public interface MessageObserver {
        void onSent(PeerMessage message);
    }

    private final RunQueue queue;
    private final SplittableRandom random;
    private final VirtualProcess wire;
    private final MessageObserver observer;
    private final Map<Long, Endpoint> endpoints = new HashMap<>();
    private final Map<Long, Long> addresses = new HashMap<>(); // by member id
    private final Map<Channel, Long> lastArrival = new HashMap<>();
    private final Map<Channel, Long> busyUntil = new HashMap<>();
    private final Map<Link, Integer> disconnections = new HashMap<>();
    private final Map<Link, Long> droppedByPartition = new HashMap<>();
    /** In order of creation, so that random choices are always made in the same order. */
    private final List<NetworkFaultWindow> windows = new ArrayList<>();

    private long distanceNanos;
    private long delivered;
    private long lost;

    /** Creates a network without faults. */
    public SimulatedNetwork(RunQueue queue, SplittableRandom random, MessageObserver observer) {
        this.queue = queue;
        this.random = random;
        this.observer = observer;
        this.wire = new VirtualProcess("net", queue, 1);
    }

    /** Returns the network for a member's process, which listens on this URL. */
    public PeerNetwork of(VirtualProcess process, String url) {
        return (guardian, self, listener) -> open(process, self, url, listener);
    }

    /** Returns the network for a process at an unknown address: it can send messages, but receives none. */
    PeerNetwork sendOnly(VirtualProcess process) {
        return (guardian, self, listener) -> new Transport(process, self, Addresses.UNRESOLVABLE, message -> {});
    }

    PeerTransport open(VirtualProcess process, PeerIdentity self, String url, PeerListener listener) {
        var transport = new Transport(process, self, url, observer);
        endpoints.put(self.memberId(), new Endpoint(process, listener, transport, new ArrayDeque<>()));
        endpoints.keySet().forEach(peer -> recordLoss(self.memberId(), peer));
        // Its connections are new, so its messages may overtake those of the previous process.
        for (var times : List.of(lastArrival, busyUntil)) {
            times.keySet().removeIf(channel -> channel.link().from() == addressOf(self.memberId()));
        }
        return transport;
    }

    /**
     * Closes the connections of a dead process whose host still runs. Each peer notices that after the last message,
     * and dials in vain.
     */
    void close(long deadId, VirtualProcess process) {
        var closed = endpoints.get(deadId);
        if (closed == null || closed.process != process) return;
        for (long memberId : endpoints.keySet()) {
            var link = new Link(addressOf(deadId), addressOf(memberId));
            long lastNanos = Math.max(
                    lastArrival.getOrDefault(new Channel(link, false), 0L),
                    lastArrival.getOrDefault(new Channel(link, true), 0L));
            wire.after(Math.max(0, lastNanos - queue.now()) + 3 * latencyNanos(), "close", () -> {
                if (isConnected(link.from(), link.to()) && isConnected(link.to(), link.from())) {
                    reset(memberId, deadId, closed.equals(endpoints.get(deadId)));
                }
            });
        }
    }

    /**
     * Tells a member that its connections to a peer have closed. Returns false if the member does not run.
     *
     * @param refused whether new connections are refused, so that the peer seems to be down
     */
    public boolean reset(long memberId, long peer, boolean refused) {
        var endpoint = endpoints.get(memberId);
        if (memberId == peer || endpoint == null || !endpoint.process.isAlive()) return false;
        recordLoss(memberId, peer);
        queue.trace().event(queue.now(), endpoint.process.name(), "lost its connections to " + Long.toHexString(peer));
        endpoint.tell(listener -> listener.onUnreachable(peer));
        if (refused) endpoint.tell(listener -> listener.onDown(peer));
        return true;
    }

    /** TCP loses or reorders messages only if a connection breaks, which both ends notice. */
    private void recordLoss(long one, long other) {
        var first = endpoints.get(one);
        var second = endpoints.get(other);
        if (first != null) first.transport.onLoss(other);
        if (second != null) second.transport.onLoss(one);
    }

    private void lose(PeerMessage message) {
        lost++;
        recordLoss(message.from(), message.to());
    }

    /** Makes every message between two hosts take this much longer. */
    public void setDistance(Duration latency) {
        distanceNanos = latency.toNanos();
    }

    long distanceNanos() {
        return distanceNanos;
    }

    /** Records where a member runs. By default, its id is its address. */
    void locate(long memberId, long address) {
        addresses.put(memberId, address);
    }

    private long addressOf(long memberId) {
        return addresses.getOrDefault(memberId, memberId);
    }

    private Link linkOf(PeerMessage message) {
        return new Link(addressOf(message.from()), addressOf(message.to()));
    }

    /** Passes the failure detector's view to a member, if it runs. */
    void report(long memberId, Reachability reachability) {
        var endpoint = endpoints.get(memberId);
        if (endpoint != null) endpoint.process.submit("peer", () -> endpoint.listener.onReachability(reachability));
    }

    /** Starts faults on some links. Windows may overlap: each affects messages independently, and delays add up. */
    public NetworkFaultWindow addFaults(NetworkFaults faults, Predicate<Link> links) {
        var window = new NetworkFaultWindow(faults, links, random);
        windows.add(window);
        return window;
    }

    /** Ends a window that {@link #addFaults} returned. */
    public void removeFaults(NetworkFaultWindow window) {
        windows.remove(window);
    }

    /** Disconnects one direction. Calls nest: each is undone by one {@link #reconnect}. */
    public void disconnect(Link link) {
        disconnections.merge(link, 1, Integer::sum);
    }

    /** Undoes one {@link #disconnect} of this direction. */
    public void reconnect(Link link) {
        disconnections.computeIfPresent(link, (same, times) -> times == 1 ? null : times - 1);
    }

    boolean isConnected(long from, long to) {
        return !disconnections.containsKey(new Link(from, to));
    }

    /** Returns the number of messages that were dropped because this direction was disconnected. */
    public long droppedByPartition(Link link) {
        return droppedByPartition.getOrDefault(link, 0L);
    }

    /** Returns the number of messages that reached a running process. */
    public long delivered() {
        return delivered;
    }

    /** Returns the number of messages lost to faults or to a dead receiver. */
    public long lost() {
        return lost;
    }

    private final class Transport implements PeerTransport {
        private final VirtualProcess process;
        private final MessageObserver observer;
        private final PeerIdentity self;
        private final String url;
        private final Map<Long, List<String>> foundUrls = new HashMap<>();
        private final Map<Long, Long> lostNanos = new HashMap<>();

        /** The peer URLs by member ID; null until the member has named its peers. */
        private @Nullable Map<Long, List<String>> members;

        Transport(VirtualProcess process, PeerIdentity self, String url, MessageObserver observer) {
            this.process = process;
            this.self = self;
            this.url = url;
            this.observer = observer;
        }

        @Override
        public void send(PeerMessage message) {
            // Otherwise the messages that other threads send during the blocking would queue behind this one.
            process.afterBlocking(() -> sendNow(message));
        }

        @Override
        public boolean mayHaveLost(long peer, long sinceNanos) {
            return lostNanos.getOrDefault(peer, Long.MAX_VALUE) >= sinceNanos;
        }

        void onLoss(long peer) {
            lostNanos.merge(peer, process.nanoTime(), Math::max);
        }

        private void sendNow(PeerMessage message) {
            if (!process.isAlive()) return;
            observer.onSent(message);
            boolean known = members == null || members.containsKey(message.to());
            if (!known) {
                onLoss(message.to());
                return;
            }
            var active = windowsAffecting(message);
            if (dropIfDisconnected(message) || !canConnect(message.to()) || any(active, NetworkFaultWindow::drops)) {
                lose(message);
                return;
            }
            post(message, active);
            if (mayDuplicate(message) && any(active, NetworkFaultWindow::duplicates)) post(message, active);
        }

        /** As with TCP, two processes of one incarnation have a connection if either dials the address of the other. */
        private boolean canConnect(long peer) {
            var endpoint = endpoints.get(peer);
            if (endpoint == null || !endpoint.process.isAlive()) {
                return true; // a process may start before the message arrives
            }
            var other = endpoint.transport;
            return other.self.incarnationId() == self.incarnationId() && (dials(other) || other.dials(this));
        }

        private boolean dials(Transport other) {
            long id = other.self.memberId();
            return members == null
                    || members.getOrDefault(id, List.of()).contains(other.url)
                    || foundUrls.getOrDefault(id, List.of()).contains(other.url);
        }

        @Override
        public void members(Collection<PeerAddress> now) {
            members = now.stream().collect(Collectors.toMap(PeerAddress::memberId, PeerAddress::peerUrls));
            foundUrls.keySet().retainAll(members.keySet());
        }

        @Override
        public void introduce(PeerAddress peer) {
            if (members != null) members.putIfAbsent(peer.memberId(), List.of());
            foundUrls.put(peer.memberId(), peer.peerUrls());
        }
    }

    /**
     * The transport delivers at most once, but the Raft core must tolerate duplicates. Only a forwarded proposal must
     * not be duplicated, because it would be executed twice.
     */
    private static boolean mayDuplicate(PeerMessage message) {
        return !(message instanceof PeerMessage.Raft raft && raft.message() instanceof Message.ForwardedProposal);
    }

    private List<NetworkFaultWindow> windowsAffecting(PeerMessage message) {
        var link = linkOf(message);
        return windows.stream().filter(window -> window.affects(link)).toList();
    }

    /** Returns whether any window affects the message. Evaluates all of them, because each counts its hits. */
    private static boolean any(List<NetworkFaultWindow> windows, Predicate<NetworkFaultWindow> effect) {
        boolean any = false;
        for (var window : windows) any |= effect.test(window);
        return any;
    }

    private boolean dropIfDisconnected(PeerMessage message) {
        var link = linkOf(message);
        if (!disconnections.containsKey(link)) return false;
        droppedByPartition.merge(link, 1L, Long::sum);
        return true;
    }

    private void post(PeerMessage message, List<NetworkFaultWindow> active) {
        var channel = new Channel(linkOf(message), message.usesPipeline());
        long transmission = active.stream()
                .mapToLong(window -> window.transmissionNanos(message))
                .sum();
        long slow = active.stream().mapToLong(NetworkFaultWindow::delayNanos).sum();
        long arrival = transmit(channel, transmission) + latencyNanos() + slow;
        boolean reordered = any(active, NetworkFaultWindow::reorders);
        if (!reordered) {
            arrival = Math.max(arrival, lastArrival.getOrDefault(channel, 0L) + 1);
            lastArrival.put(channel, arrival);
        }
        if (message instanceof PeerMessage.Raft(Message.AppendEntriesResponse ack)) {
            arrival +=
                    active.stream().mapToLong(NetworkFaultWindow::ackDelayNanos).sum();
        }
        wire.after(arrival - queue.now(), "wire", () -> {
            if (reordered) recordLoss(message.from(), message.to());
            deliver(message);
        });
    }

    /** Returns when the last byte has left. The Stream does not wait for the Pipeline, but takes bandwidth from it. */
    private long transmit(Channel channel, long nanos) {
        if (nanos == 0) return queue.now();
        if (!channel.pipeline()) transmit(new Channel(channel.link(), true), nanos);
        long endNanos = Math.max(queue.now(), busyUntil.getOrDefault(channel, 0L)) + nanos;
        busyUntil.put(channel, endNanos);
        return endNanos;
    }

    private long latencyNanos() {
        return distanceNanos + MEAN_LATENCY_NANOS / 2 + random.nextLong(MEAN_LATENCY_NANOS);
    }

    /** Delivers a message now, unless its link is disconnected. */
    public void deliver(PeerMessage message) {
        var endpoint = endpoints.get(message.to());
        boolean disconnected = dropIfDisconnected(message);
        if (disconnected || endpoint == null || !endpoint.process.isAlive()) {
            lose(message);
            return;
        }
        delivered++;
        var trace = queue.trace();
        trace.mix(MessageText.digest(message));
        if (trace.isPrinting()) trace.note(queue.now(), endpoint.process.name(), MessageText.of(message));
        endpoint.tell(listener -> listener.onMessage(message));
    }
}
