package io.actd.actors.corruption;

import com.google.common.collect.Comparators;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.StoreDamage.DamagedRecord;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.identity.MemberIds;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.protocol.api.Member;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.Envelope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Fetches the damaged records of one store from the peers, whatever their role. It asks one connected peer at a time
 * for one batch of records. A copy counts even if it arrives after its batch has ended, because the backend verifies
 * it. Confined to the {@link StoreRepairer}.
 */
final class RecordFetcher {
    private static final Logger LOG = LoggerFactory.getLogger(RecordFetcher.class);

    private static final int BATCH_RECORDS = 256;
    /** A request and a response end with the record that reaches this size. */
    private static final int BATCH_BYTES = 512 << 10;
    /**
     * The next peer is asked after an election timeout, and this long for each byte, which is a little less than 1
     * Mbit/s.
     */
    private static final long NANOS_PER_BYTE = 10_000;

    /**
     * Over a live connection, the bytes get this many times as long before the request is repeated. A peer may also
     * never respond.
     */
    private static final int LIVE_CONNECTION_FACTOR = 10;

    /** A late response is still accepted for this long after the request may have been repeated. */
    private static final Duration LATE_RESPONSE_TIMEOUT = Duration.ofMinutes(10);

    private static final int MIN_ATTEMPTS = 3;

    /**
     * A peer that lacks a record may need a snapshot that nobody can send. It is waited for this many times, which
     * takes about a minute.
     */
    private static final int MAX_DENIALS = 12;

    private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(1);
    private static final int MAX_LOGGED_KEY_BYTES = 256;

    private final MemberApi member;
    private final PeerTransport peers;
    private final MvccStore store;
    private final Clock clock;
    private final Duration electionTimeout;
    private final ActorRef<StoreRepairer.Command> repairer;

    /** When each record that could not be fetched is tried again. */
    private final Map<DamagedRecord, Retry> retries = new HashMap<>();

    /** @param denials the number of consecutive attempts in which every peer has responded */
    private record Retry(int attempts, int denials, long dueNanos) {}

    // The batch that is being fetched, the peers that were asked for it, and those that have responded.
    private final List<DamagedRecord> batch = new ArrayList<>();
    private final Set<Long> asked = new HashSet<>();
    private final Set<Long> responded = new HashSet<>();

    /** The keys of the batch that a peer has not written yet or has compacted. Neither means that data is lost. */
    private final Set<ByteString> absent = new HashSet<>();

    private long batchId;
    private long batchStartNanos;
    private long askedNanos;
    /** The peer that has supplied the last copy. It is asked first. */
    private long lastSource;

    RecordFetcher(StoreRepairer.Dependencies dependencies, MvccStore store, ActorRef<StoreRepairer.Command> repairer) {
        this.member = dependencies.member();
        this.peers = dependencies.peers();
        this.store = store;
        this.clock = dependencies.environment().clock();
        this.electionTimeout = dependencies.electionTimeout();
        this.repairer = repairer;
    }

    /**
     * Returns the response to a peer's request. Even a corrupt store supplies the records that it can read. Blocking
     * I/O.
     */
    static PeerMessage respond(PeerMessage.Protobuf message, MvccStore store) {
        var request = message.envelope().getRecordRequest();
        var response = PeerProto.RecordResponse.newBuilder().setId(request.getId());
        long bytes = 0;
        for (var key : Iterables.limit(request.getKeysList(), BATCH_RECORDS)) {
            var value = bytes < BATCH_BYTES ? readIfIntact(store, key.toByteArray()) : null;
            if (value == null) {
                if (isAbsent(store, key.toByteArray())) {
                    response.addCopiesBuilder().setKey(key);
                }
                continue;
            }
            response.addCopiesBuilder().setKey(key).setValue(UnsafeByteOperations.unsafeWrap(value));
            bytes += value.length;
        }
        return message.reply(Envelope.newBuilder().setRecordResponse(response));
    }

    private static boolean isAbsent(MvccStore store, byte[] key) {
        try (var records = store.backend().stored().scan(Bucket.KEY, key, RecordCodec.successor(key))) {
            return !records.next();
        } catch (CorruptStoreException e) {
            return false;
        }
    }

    private static byte @Nullable [] readIfIntact(MvccStore store, byte[] key) {
        try {
            return store.backend().getIfIntact(key);
        } catch (CorruptStoreException e) {
            return null;
        }
    }

    /** Returns whether every damaged record is lost, or the connected peers have repeatedly failed to supply it. */
    boolean hasGivenUp() {
        var damaged = store.damage().records();
        return !damaged.isEmpty()
                && damaged.stream().allMatch(record -> record.isLost() || attempts(record) >= MIN_ATTEMPTS);
    }

    private int attempts(DamagedRecord record) {
        var retry = retries.get(record);
        return retry == null ? 0 : retry.attempts;
    }

    /** Sends the next request, unless a response is awaited or no record is due. Blocking I/O. */
    void poll() {
        batch.removeIf(this::isGone);
        if (batch.isEmpty()) beginBatch();
        else if (responded.size() < asked.size() && !isOverdue(1)) return;
        if (batch.isEmpty()) return;
        var others = member.state().members().all().stream()
                .map(Member::getID)
                .filter(id -> id != member.memberId())
                .toList();
        var next = others.stream()
                .filter(id -> !asked.contains(id) && member.connections().isConnected(id))
                .min(Comparator.comparing(id -> id != lastSource));
        if (next.isPresent()) ask(next.get());
        else if (others.isEmpty() || (!asked.isEmpty() && !mayStillArrive())) endBatch(responded.containsAll(others));
    }

    private boolean isOverdue(int factor) {
        return clock.nanoTime() - askedNanos >= allowedNanos(factor);
    }

    private long allowedNanos(int factor) {
        long bytes = batch.stream().mapToLong(record -> record.valueBytes).sum();
        return electionTimeout.toNanos() + factor * NANOS_PER_BYTE * bytes;
    }

    /**
     * Returns whether a response may be on its way. A repeated request would put a second copy on a link that is still
     * busy with the first.
     */
    private boolean mayStillArrive() {
        return !isOverdue(LIVE_CONNECTION_FACTOR)
                && asked.stream()
                        .anyMatch(peer -> !responded.contains(peer) && !peers.mayHaveLost(peer, batchStartNanos));
    }

    private boolean isGone(DamagedRecord record) {
        return store.damage().find(record.key) != record;
    }

    private void beginBatch() {
        batchId = member.nextRequestId();
        asked.clear();
        responded.clear();
        absent.clear();
        retries.keySet().removeIf(this::isGone);
        long bytes = 0;
        for (var record : store.damage().records().stream()
                .sorted(Comparator.comparingInt(this::attempts))
                .toList()) {
            if (batch.size() == BATCH_RECORDS || bytes >= BATCH_BYTES) break;
            var retry = retries.get(record);
            if (retry != null && clock.nanoTime() - retry.dueNanos < 0) continue;
            // The fault may have been transient, or a compaction may have deleted the record.
            if (readIfIntact(store, record.key) != null || isGone(record)) continue;
            batch.add(record);
            bytes += record.valueBytes;
        }
        if (!batch.isEmpty() && !retries.containsKey(batch.getFirst())) {
            describe(LOG.atWarn(), batch).log("found damaged records");
        }
    }

    private void ask(long peer) {
        askedNanos = clock.nanoTime();
        if (asked.isEmpty()) batchStartNanos = askedNanos;
        asked.add(peer);
        var request = PeerProto.RecordRequest.newBuilder().setId(batchId);
        for (var record : batch) request.addKeys(ByteString.copyFrom(record.key));
        var envelope = Envelope.newBuilder().setRecordRequest(request).build();
        var timeout = LATE_RESPONSE_TIMEOUT.plusNanos(allowedNanos(LIVE_CONNECTION_FACTOR));
        member.queries().ask(peer, envelope, timeout).thenAccept(response -> {
            response.ifPresent(in -> repairer.tell(new StoreRepairer.Received(peer, in.getRecordResponse())));
        });
    }

    /** Stores the copies, and returns the number of records that they have repaired. Blocking I/O. */
    int onResponse(long peer, PeerProto.RecordResponse response) {
        var copies = new WriteBatch();
        for (var copy : response.getCopiesList()) {
            if (copy.getValue().isEmpty()) {
                absent.add(copy.getKey());
            } else {
                copies.put(
                        Bucket.KEY, copy.getKey().toByteArray(), copy.getValue().toByteArray());
            }
        }
        int repaired = store.backend().stored().repair(copies);
        if (response.getId() == batchId) responded.add(peer);
        if (repaired == 0) return 0;
        lastSource = peer;
        LOG.atInfo()
                .addKeyValue("records", repaired)
                .addKeyValue("bytes", response.getSerializedSize())
                .addKeyValue("remote-peer-id", MemberIds.hex(lastSource))
                .log("repaired damaged records with the copies of a peer");
        member.listener().onEvent(new MemberEvent.RecordsRepaired(repaired, lastSource));
        return repaired;
    }

    /**
     * Schedules the next attempt for each record of the batch. Even a lost record is asked for again, because a peer
     * may become able to read it.
     */
    private void endBatch(boolean allHaveResponded) {
        var lost = new ArrayList<DamagedRecord>();
        for (var record : batch) {
            var delay = Comparators.min(
                    electionTimeout.multipliedBy(allHaveResponded ? 1L + attempts(record) : 1), MAX_RETRY_DELAY);
            var last = retries.getOrDefault(record, new Retry(0, 0, 0));
            int denials = allHaveResponded ? last.denials + 1 : 0;
            retries.put(record, new Retry(last.attempts + 1, denials, clock.nanoTime() + delay.toNanos()));
            int needed = absent.contains(ByteString.copyFrom(record.key)) ? MAX_DENIALS : 1;
            if (denials >= needed && !record.isLost()) lost.add(record);
        }
        batch.clear();
        if (!lost.isEmpty()) reportLost(lost);
    }

    private void reportLost(List<DamagedRecord> lost) {
        lost.forEach(DamagedRecord::markLost);
        member.listener().onEvent(new MemberEvent.RecordsLost(lost.size()));
        var keys = store.index().keysOf(Lists.transform(lost, record -> record.key)).stream()
                .map(key -> TextFormat.escapeBytes(key.substring(0, Math.min(key.size(), MAX_LOGGED_KEY_BYTES))))
                .toList();
        describe(LOG.atError(), lost)
                .addKeyValue("keys", keys)
                .log("no member has an intact copy of these records; write or delete their keys and compact, or "
                        + MemberEvent.RecordsLost.ADVICE);
    }

    private static LoggingEventBuilder describe(LoggingEventBuilder line, List<DamagedRecord> records) {
        return line.addKeyValue("records", records.size())
                .addKeyValue("first-revision", RevisionKeys.main(records.getFirst().key))
                .addKeyValue("error", records.getFirst().reason);
    }
}
