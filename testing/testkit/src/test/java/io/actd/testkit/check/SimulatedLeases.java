package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseRevokeResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.LeaseHistory.Renewal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates histories of leases, with one client that reads and one that writes continuously. In some the leader
 * changes. A test can request a flaw in the first lease.
 */
final class SimulatedLeases {
    static final long GRACE_NANOS = 1_000;
    static final long ELECTION_NANOS = 700;
    static final long END_NANOS = 40_000;

    private static final long READ_EVERY_NANOS = 50;
    private static final long MAX_OUTAGE_NANOS = 200;
    private static final long MARGIN_NANOS = 3 * READ_EVERY_NANOS; // long enough for a read to show it

    /** A mistake that a server could make with a lease, and the invariant that it violates. */
    enum Flaw {
        /** Expires the lease early. */
        EARLY(Rule.LEASE_NOT_EARLY),
        /** Loses the lease: reports to a keep-alive that it does not exist, although no client revoked it. */
        LOST(Rule.LEASE_NOT_EARLY),
        /** Expires the lease, but leaves one of its keys. */
        KEY_LEFT(Rule.LEASE_LEAVES_NOTHING),
        /** Says that the lease does not exist, but leaves its only key. */
        ONLY_KEY_LEFT(Rule.LEASE_LEAVES_NOTHING),
        /** Accepts a put with the lease after it has expired. */
        PUT_AFTER_EXPIRY(Rule.LEASE_LEAVES_NOTHING),
        /** Renews the lease after it has expired and its key is gone. */
        REVIVED(Rule.LEASE_STAYS_GONE),
        /** Renews the lease after reporting to its client that it does not exist. */
        RENEWED_AFTER_NOT_FOUND(Rule.LEASE_STAYS_GONE),
        /** Renews the lease after it was revoked. */
        RENEWED_AFTER_REVOCATION(Rule.LEASE_STAYS_GONE);

        private final Rule rule;

        Flaw(Rule rule) {
            this.rule = rule;
        }

        Rule rule() {
            return rule;
        }
    }

    /** The history of all calls, and of each lease as its client saw it. */
    record Recording(History history, List<LeaseHistory> leases) {}

    private record Change(long atNanos, String key, int lease, boolean put) {}

    private final SplittableRandom random;
    private final List<Change> changes = new ArrayList<>();
    private final List<LeaseHistory> leases = new ArrayList<>();
    private final List<Operation> operations = new ArrayList<>();
    private final List<Operation> revocations = new ArrayList<>(); // without responses yet
    private final long newLeaderNanos;

    private SimulatedLeases(long seed) {
        random = new SplittableRandom(seed);
        newLeaderNanos = random.nextBoolean() ? END_NANOS : 2_000 + random.nextLong(8_000);
    }

    static Recording correct(long seed) {
        SimulatedLeases leases = new SimulatedLeases(seed);
        for (int i = 1; i <= 5; i++) leases.addCorrect(i);
        return leases.recording();
    }

    /** The first lease has the flaw; the others are correct. */
    static Recording flawed(long seed, Flaw flaw) {
        SimulatedLeases leases = new SimulatedLeases(seed);
        leases.addFlawed(flaw);
        for (int i = 2; i <= 5; i++) leases.addCorrect(i);
        return leases.recording();
    }

    private long ttlNanos() {
        return 2_000 + random.nextInt(4_000);
    }

    private List<Renewal> renewals(long ttlNanos) {
        List<Renewal> renewals = new ArrayList<>();
        long at = random.nextInt(2_000);
        for (int i = 0; i <= random.nextInt(4); i++) {
            renewals.add(new Renewal(at, at + 1 + random.nextInt(100)));
            at += 100 + random.nextLong(ttlNanos / 2);
        }
        return renewals;
    }

    private static Renewal last(List<Renewal> renewals) {
        return renewals.get(renewals.size() - 1);
    }

    private void addCorrect(int id) {
        long ttl = ttlNanos();
        List<Renewal> renewals = renewals(ttl);
        long tried = last(renewals).returnNanos();
        if (random.nextInt(4) == 0) { // an attempt that got no response; it may have renewed the lease or not
            tried += 200;
        }
        long renewed = last(renewals).callNanos()
                + random.nextLong(tried - last(renewals).callNanos());
        if (random.nextInt(4) == 0) {
            long revoked = tried + random.nextLong(ttl / 2);
            revoke(id, revoked);
            add(id, ttl, renewals, true, revoked, revoked + 50);
        } else {
            long end = renewed + ttl + random.nextLong(GRACE_NANOS / 2);
            if (newLeaderNanos < renewed + ttl) { // the new leader may or may not know the remaining TTL
                end = Math.max(end, newLeaderNanos + random.nextLong(ttl + ELECTION_NANOS));
            }
            add(id, ttl, renewals, false, end, random.nextBoolean() ? LeaseHistory.NEVER : end + 60);
        }
    }

    private void addFlawed(Flaw flaw) {
        int id = 1;
        long ttl = ttlNanos();
        List<Renewal> renewals = renewals(ttl);
        long call = last(renewals).callNanos();
        long tried = last(renewals).returnNanos();
        long due = tried + ttl;
        switch (flaw) {
            case EARLY -> {
                long end = tried + random.nextLong(ttl - 2 * MARGIN_NANOS);
                add(id, ttl, renewals, false, end, LeaseHistory.NEVER);
            }
            case LOST -> add(id, ttl, renewals, false, due, call + random.nextLong(ttl));
            case KEY_LEFT -> {
                add(id, ttl, renewals, false, due, LeaseHistory.NEVER);
                changes.add(new Change(call + 1, "another", id, true));
            }
            case ONLY_KEY_LEFT -> add(id, ttl, renewals, false, LeaseHistory.NEVER, due);
            case PUT_AFTER_EXPIRY -> {
                add(id, ttl, renewals, false, due, LeaseHistory.NEVER);
                changes.add(new Change(due + 1, "another", id, true));
                changes.add(new Change(due + 2, "another", id, false));
            }
            case REVIVED -> {
                renewals.add(new Renewal(due + MARGIN_NANOS, due + MARGIN_NANOS + 10));
                add(id, ttl, renewals, false, due, LeaseHistory.NEVER);
            }
            case RENEWED_AFTER_NOT_FOUND -> {
                renewals.add(new Renewal(due + 2, due + 3));
                add(id, ttl, renewals, false, due, due + 1);
            }
            case RENEWED_AFTER_REVOCATION -> {
                long revoked = tried + random.nextLong(ttl / 2);
                revoke(id, revoked);
                renewals.add(new Renewal(revoked + 20, revoked + 30));
                add(id, ttl, renewals, true, revoked, LeaseHistory.NEVER);
            }
        }
    }

    private void add(int id, long ttl, List<Renewal> renewals, boolean revoked, long endNanos, long notFoundNanos) {
        String key = "of lease " + id;
        changes.add(new Change(renewals.get(0).callNanos(), key, id, true));
        if (endNanos != LeaseHistory.NEVER) changes.add(new Change(endNanos, key, id, false));
        boolean watched = endNanos != LeaseHistory.NEVER && random.nextBoolean();
        long deleted = watched ? endNanos + random.nextLong(2 * GRACE_NANOS) : LeaseHistory.NEVER;
        leases.add(new LeaseHistory(id, key, ttl, renewals, revoked, notFoundNanos, deleted));
    }

    private void revoke(int id, long atNanos) {
        var request = LeaseRevokeRequest.newBuilder().setID(id).build();
        revocations.add(Operation.unknown(1, request, atNanos - 10));
    }

    private Recording recording() {
        changes.sort(Comparator.comparingLong(Change::atNanos));
        List<Event> log = new ArrayList<>();
        for (Change change : changes) {
            var keyValue = KeyValue.newBuilder()
                    .setKey(ByteString.copyFromUtf8(change.key()))
                    .setLease(change.put() ? change.lease() : 0)
                    .setModRevision(log.size() + 2L);
            log.add(Event.newBuilder()
                    .setType(change.put() ? Event.EventType.PUT : Event.EventType.DELETE)
                    .setKv(keyValue)
                    .build());
        }
        long outageStartNanos = newLeaderNanos - random.nextLong(MAX_OUTAGE_NANOS);
        for (long at = 0; at < END_NANOS; at += READ_EVERY_NANOS) {
            operations.add(read(at));
            if (at < outageStartNanos || at >= newLeaderNanos) operations.add(write(at));
        }
        for (Operation revocation : revocations) {
            var response = LeaseRevokeResponse.newBuilder().setHeader(header(revocation.callNanos() + 10));
            operations.add(Operation.success(
                    1, revocation.request(), revocation.callNanos(), revocation.callNanos() + 20, response.build()));
        }
        return new Recording(new History(operations, log, List.of()), leases);
    }

    private Operation read(long nanos) {
        var response = RangeResponse.newBuilder().setHeader(header(nanos + random.nextInt(10)));
        return Operation.success(0, RangeRequest.getDefaultInstance(), nanos, nanos + 10, response.build());
    }

    private Operation write(long nanos) {
        var header = header(nanos + random.nextInt(10)).toBuilder().setRaftTerm(nanos < newLeaderNanos ? 2 : 3);
        return Operation.success(
                0,
                PutRequest.getDefaultInstance(),
                nanos,
                nanos + 10,
                PutResponse.newBuilder().setHeader(header).build());
    }

    private ResponseHeader header(long nanos) {
        long revision =
                1 + changes.stream().filter(change -> change.atNanos() <= nanos).count();
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }
}
