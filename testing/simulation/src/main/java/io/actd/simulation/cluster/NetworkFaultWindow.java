package io.actd.simulation.cluster;

import io.actd.actors.peer.PeerMessage;
import io.actd.raft.Entry;
import io.actd.raft.Message;
import io.actd.simulation.cluster.SimulatedNetwork.Link;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/** A period in which some links have {@link NetworkFaults}. Counts the messages that it affects. */
public final class NetworkFaultWindow {
    /** Roughly the size of a message without entries or records. */
    private static final int HEADER_BYTES = 64;

    private final NetworkFaults faults;
    private final Predicate<Link> links;
    private final SplittableRandom random;
    private long hits;
    private long bytes;

    NetworkFaultWindow(NetworkFaults faults, Predicate<Link> links, SplittableRandom random) {
        this.faults = faults;
        this.links = links;
        this.random = random;
    }

    /** Returns the number of messages that it dropped, duplicated or delayed. */
    public long hits() {
        return hits;
    }

    boolean affects(Link link) {
        return links.test(link);
    }

    boolean drops() {
        return hit(faults.dropPerMille());
    }

    boolean duplicates() {
        return hit(faults.duplicatePerMille());
    }

    private boolean hit(int perMille) {
        boolean drawn = random.nextInt(1000) < perMille;
        if (drawn) hits++;
        return drawn;
    }

    boolean reorders() {
        return random.nextInt(1000) < faults.reorderPerMille();
    }

    long delayNanos() {
        if (faults.maxDelayNanos() == 0) return 0;
        hits++;
        return random.nextLong(faults.maxDelayNanos());
    }

    long ackDelayNanos() {
        if (faults.ackDelayNanos() > 0) hits++;
        return faults.ackDelayNanos();
    }

    /** Returns the number of bytes that were sent with its limited bandwidth. */
    public long bytes() {
        return bytes;
    }

    /** Returns for how long the message occupies its link. */
    long transmissionNanos(PeerMessage message) {
        if (faults.bytesPerSecond() == 0) return 0;
        long size = HEADER_BYTES + payloadBytes(message);
        hits++;
        bytes += size;
        return size * 1_000_000_000L / faults.bytesPerSecond();
    }

    private static long payloadBytes(PeerMessage message) {
        return switch (message) {
            case PeerMessage.Raft(Message.AppendEntries append) ->
                append.entries().stream().mapToLong(Entry::sizeBytes).sum();
            case PeerMessage.Raft(Message.ForwardedProposal proposal) ->
                proposal.payloads().stream()
                        .mapToLong(payload -> payload.bytes().length)
                        .sum();
            case PeerMessage.RepeatedProposal repeated -> payloadBytes(new PeerMessage.Raft(repeated.proposal()));
            case PeerMessage.SnapshotChunk chunk -> chunk.bytes().size();

            case PeerMessage.Protobuf other
            when other.envelope().hasRecordResponse() ->
                other.envelope().getRecordResponse().getSerializedSize();
            default -> 0;
        };
    }
}
