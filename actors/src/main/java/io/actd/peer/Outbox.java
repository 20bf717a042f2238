package io.actd.peer;

import io.actd.environment.Memory;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Counts the bytes that wait for one member on one channel. Thread-safe.
 *
 * <p>Packets leave in the order in which they were posted. So when a packet goes to the socket, all packets before it
 * are gone too, sent or dropped. That way packets that Artery drops silently do not count for ever.
 */
final class Outbox {
    /** One peer that does not read may fill half of the memory meant for all peers. The others still have room. */
    private static final int PART = 2;

    /**
     * Messages up to this size are always taken. Heartbeats must get through, and a heartbeat that leaves shows that
     * the packets before it are gone.
     */
    private static final long SMALL_BYTES = 4 << 10;

    private final ActorRef<Posted> channel;
    private final Memory.Share memory;
    private final AtomicLong postedBytes = new AtomicLong();
    private final AtomicLong goneBytes = new AtomicLong();

    Outbox(ActorRef<Posted> channel, Memory.Share memory) {
        this.channel = channel;
        this.memory = memory;
    }

    /** Whether a message of this size may be posted. A message of any size may if hardly anything else waits. */
    boolean hasRoom(long bytes) {
        long held = postedBytes.get() - goneBytes.get();
        return bytes <= SMALL_BYTES || held <= SMALL_BYTES || held + bytes <= memory.limitBytes() / PART;
    }

    void post(Packet packet) {
        memory.take(packet.bytes());
        channel.tell(new Posted(packet, this, postedBytes.addAndGet(packet.bytes())));
    }

    /** Nothing more is sent through this outbox: its memory is free again. */
    void close() {
        leftUpTo(postedBytes.get());
    }

    private void leftUpTo(long endBytes) {
        long before = goneBytes.getAndAccumulate(endBytes, Math::max);
        if (endBytes > before) memory.free(endBytes - before);
    }

    /**
     * A packet on its way out.
     *
     * @param endBytes bytes posted to this outbox so far, this packet included
     */
    record Posted(Packet packet, Outbox outbox, long endBytes) implements Link.Command {
        /** Called when the packet goes to the socket. */
        Packet leaves() {
            outbox.leftUpTo(endBytes);
            return packet;
        }
    }
}
