package io.actd.extensions.registry.client;

import com.google.protobuf.ByteString;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides which key to drop when the keys of all {@link Tenants} together exceed a limit, so that no tenant's share
 * depends on the order in which they arrive. Keys without a quota are guaranteed three quarters of the limit, and the
 * tenants share the rest with max-min fairness. Anybody may use what the others leave. Not thread-safe.
 */
public final class FairShares {
    /** What a key costs its tenant. A later charge has a greater number. */
    public record Charge(ByteString tenant, ByteString key, long cost, long createRevision, long number) {}

    /** By revision, because after a restart the keys arrive in key order. */
    private static final Comparator<Charge> OLDEST_FIRST =
            Comparator.comparingLong(Charge::createRevision).thenComparingLong(Charge::number);

    private static final class Share {
        final TreeSet<Charge> charges = new TreeSet<>(OLDEST_FIRST);
        long used;
    }

    /**
     * Of two equal shares the one with the newest key loses, so that a new key displaces none without a gain in
     * fairness.
     */
    private static final Comparator<Share> BY_USE = Comparator.<Share>comparingLong(share -> share.used)
            .thenComparing(share -> share.charges.last(), OLDEST_FIRST);

    private final Map<ByteString, Share> byTenant = new HashMap<>();
    private final Map<ByteString, Charge> byKey = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    private long used;
    private long nextNumber;

    /**
     * Charges a key that is not charged yet. Of keys with the same revision, the one that is charged later is newer.
     */
    public void add(ByteString tenant, ByteString key, long cost, long createRevision) {
        var charge = new Charge(tenant, key, cost, createRevision, nextNumber++);
        var share = byTenant.computeIfAbsent(tenant, absent -> new Share());
        byKey.put(key, charge);
        share.charges.add(charge);
        share.used += cost;
        used += cost;
    }

    /** Takes back the charge for a key, if there is one. */
    public void remove(ByteString key) {
        var charge = byKey.remove(key);
        if (charge == null) return;
        var share = Objects.requireNonNull(byTenant.get(charge.tenant()));
        share.charges.remove(charge);
        share.used -= charge.cost();
        used -= charge.cost();
        if (share.charges.isEmpty()) byTenant.remove(charge.tenant());
    }

    /** Returns the newest key of the tenant that is furthest above its share. At least one key must be charged. */
    public Charge nextToDrop(long limit) {
        var withoutQuota = byTenant.get(Tenants.NONE);
        if (withoutQuota != null && used - withoutQuota.used <= limit / 4) return withoutQuota.charges.last();
        return byTenant.values().stream()
                .filter(share -> !share.equals(withoutQuota))
                .max(BY_USE)
                .orElseThrow()
                .charges
                .last();
    }
}
