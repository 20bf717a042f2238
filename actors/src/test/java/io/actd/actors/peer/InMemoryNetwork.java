package io.actd.actors.peer;

import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.jspecify.annotations.Nullable;

/**
 * Connects several members in one JVM, each in its own actor system. Encodes and decodes each message, and delivers it
 * immediately, in order, on the sender's thread. Links can be disconnected in one or both directions. A member that has
 * not opened its transport, or has closed it, is unreachable.
 */
public final class InMemoryNetwork implements PeerNetwork {
    private record Link(long from, long to) {}

    private final Map<Long, PeerListener> listeners = new ConcurrentHashMap<>();
    private final Set<Link> disconnect = ConcurrentHashMap.newKeySet();
    private volatile Predicate<PeerMessage> dropped = message -> false;
    private volatile Predicate<PeerMessage> unsent = message -> false;
    private volatile UnaryOperator<PeerMessage> replacement = message -> message;
    private volatile BooleanSupplier mayHaveLost = () -> true;

    @Override
    public PeerTransport open(ActorContext<?> guardian, PeerIdentity self, PeerListener listener) {
        return open(self.memberId(), listener);
    }

    /** Connects a member; replaces the connection of its last process. */
    public PeerTransport open(long self, PeerListener listener) {
        listeners.put(self, listener);
        return new Transport(listener);
    }

    /** Disconnects that member, as if its process had exited. */
    public void close(long member) {
        listeners.remove(member);
    }

    /** Silently loses all messages from {@code from} to {@code to}. */
    public void disconnect(long from, long to) {
        disconnect.add(new Link(from, to));
    }

    public void disconnectBothWays(long one, long other) {
        disconnect(one, other);
        disconnect(other, one);
    }

    /** Partitions that member from all members connected so far. */
    public void isolate(long member) {
        for (long other : listeners.keySet()) {
            if (other != member) disconnectBothWays(member, other);
        }
    }

    /** Disconnects every link between the two sides. */
    public void partition(Collection<Long> side, Collection<Long> other) {
        for (long one : side) {
            for (long two : other) disconnectBothWays(one, two);
        }
    }

    /** Heals all links, and loses no more messages. */
    public void heal() {
        disconnect.clear();
        dropped = message -> false;
    }

    /** Silently loses the messages that match. Replaces the last such rule. */
    public void drop(Predicate<PeerMessage> which) {
        dropped = which;
    }

    /** Delivers the result of this function in place of each message from now on. */
    public void replace(UnaryOperator<PeerMessage> function) {
        replacement = function;
    }

    /** Reports the matching messages to their sender as unsent. */
    public void reject(Predicate<PeerMessage> which) {
        unsent = which;
    }

    /** Supplies the results of {@link PeerTransport#mayHaveLost}, which are otherwise true. */
    public void reportLoss(BooleanSupplier results) {
        mayHaveLost = results;
    }

    private final class Transport implements PeerTransport {
        private final PeerListener self;
        private volatile Set<Long> known = Set.of();

        Transport(PeerListener self) {
            this.self = self;
        }

        @Override
        public synchronized void members(Collection<PeerAddress> members) {
            known = members.stream().map(PeerAddress::memberId).collect(Collectors.toUnmodifiableSet());
        }

        @Override
        public synchronized void introduce(PeerAddress member) {
            var all = new HashSet<>(known);
            all.add(member.memberId());
            known = all;
        }

        @Override
        public boolean mayHaveLost(long peer, long sinceNanos) {
            return mayHaveLost.getAsBoolean();
        }

        @Override
        public void send(PeerMessage message) {
            long to = message.to();
            if (!known.contains(to) || disconnect.contains(new Link(message.from(), to)) || dropped.test(message)) {
                return;
            }
            if (unsent.test(message)) {
                self.onUnsent(message);
                return;
            }
            @Nullable PeerListener receiver = listeners.get(to);
            if (receiver == null) self.onUnreachable(to);
            else receiver.onMessage(arriving(replacement.apply(message)));
        }
    }

    /** The message as its receiver gets it: of a command only the bytes are left. */
    private static PeerMessage arriving(PeerMessage message) {
        return MessageCodec.decode(MessageCodec.encode(message), message.from(), message.to());
    }
}
