package io.actd.simulation.fault;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.StoreDamage;
import io.actd.simulation.cluster.FileDamage;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.StoreInspection;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Damages the stores of any number of members, as long as the cluster can heal by itself (ADR 25): each record keeps an
 * intact copy in a store that can be loaded, and one such store can catch up from the logs. No operator takes part.
 */
public final class DamagedStores {
    private static final long POLL_NANOS = 500_000_000L;

    /** The number of places that are tried for one fault, because blob files also contain garbage. */
    private static final int PLACES = 12;

    private final List<Host> hosts;
    private final MemberChanges changes;
    private final Consumer<String> onViolation;
    private final VirtualProcess process;

    /** The records that were damaged on any member since all stores were last intact. */
    private final Set<ByteString> damagedRecords = new HashSet<>();

    /** The highest applied index that was seen. No WAL begins after it. */
    private long appliedIndex;

    /** The open stores with damage in the engine, which their members may not have found yet. */
    private final Set<StoreDamage> damagedEngines = new HashSet<>();

    private long overlaps;
    private long majorities;

    /** Creates the injector; it injects nothing while {@code changes} is busy. */
    public DamagedStores(List<Host> hosts, MemberChanges changes, RunQueue queue, Consumer<String> onViolation) {
        this.hosts = hosts;
        this.changes = changes;
        this.onViolation = onViolation;
        this.process = new VirtualProcess("rot", queue, 1);
    }

    /** Returns how often a store was damaged before that of another member had healed. */
    public long overlaps() {
        return overlaps;
    }

    /** Returns how often damage has left no majority of stores that can certainly be loaded. */
    public long majorities() {
        return majorities;
    }

    /** Damages the store of a host, whether it runs or not. Returns false if that is not possible at the moment. */
    boolean damage(Host host, FileDamage.Kind kind) {
        var members = hosts.stream().filter(Host::isInService).toList();
        if (members.size() < 2
                || !members.contains(host)
                || !changes.isIdle()
                || members.stream().anyMatch(DamagedStores::isBusy)) {
            return false;
        }
        var stores = new LinkedHashMap<Host, StoreInspection>();
        for (var member : members) {
            var store = StoreInspection.of(member, null);
            appliedIndex = Math.max(appliedIndex, store.appliedIndex());
            stores.put(member, needsSnapshot(member) ? StoreInspection.UNUSABLE : store);
        }
        var before = Objects.requireNonNull(stores.get(host));
        for (int i = 0; i < PLACES && before.appliedIndex() > 0; i++) {
            var damage = host.disk().pick(kind);
            if (damage == null) return false;
            var after = StoreInspection.of(host, damage);
            stores.put(host, after);
            if (after.equals(before) || !canHeal(stores, after.damaged())) continue;
            if (!isMajorityLoadable(stores) && !agreeOnMembership(members)) continue;
            damagedRecords.addAll(after.damaged());
            inject(host, damage, stores);
            return true;
        }
        return false;
    }

    private static boolean isBusy(Host host) {
        return host.disk().isSyncing() || host.disk().isCorrupt() || host.hasLostState() || host.isJoining();
    }

    private boolean needsSnapshot(Host host) {
        var api = host.openedApi();
        return api != null
                && (api.state().isCorrupt()
                        || damagedEngines.contains(api.state().store().damage()));
    }

    private boolean canHeal(Map<Host, StoreInspection> stores, Set<ByteString> further) {
        var loadable =
                stores.values().stream().filter(StoreInspection::loadable).toList();
        for (var key : Sets.union(damagedRecords, further)) {
            if (loadable.stream().noneMatch(store -> store.covers(key))) return false;
        }
        return isMajorityLoadable(stores) || loadable.stream().anyMatch(store -> store.appliedIndex() == appliedIndex);
    }

    /** A member without a store cannot apply a membership change, and so cannot campaign, even with the longest log. */
    private static boolean agreeOnMembership(List<Host> members) {
        var memberships = members.stream()
                .map(Host::openedApi)
                .filter(Objects::nonNull)
                .map(api -> api.state().membership());
        return memberships.distinct().count() <= 1;
    }

    private static boolean isMajorityLoadable(Map<Host, StoreInspection> stores) {
        return 2 * stores.values().stream().filter(StoreInspection::loadable).count() > stores.size();
    }

    private void inject(Host host, FileDamage damage, Map<Host, StoreInspection> stores) {
        if (hosts.stream().anyMatch(other -> other != host && other.disk().hasDamagedStore())) overlaps++;
        if (!isMajorityLoadable(stores)) {
            majorities++;
            // These members could otherwise commit and discard entries that no loadable store ever gets.
            stores.forEach((member, store) -> {
                if (!store.loadable()) member.stop(Host.ExitCause.KILLED);
            });
        }
        // A process does not notice that an open file is deleted.
        if (damage.kind() == FileDamage.Kind.MISSING || host.openedApi() == null) host.stop(Host.ExitCause.KILLED);
        if (!host.disk().hasDamagedStore()) awaitHealing(host, host.memberId());
        host.disk().damage(damage);
        var api = host.openedApi();
        if (api != null && damage.kind() == FileDamage.Kind.FLIPPED_BIT_IN_ENGINE) {
            damagedEngines.add(api.state().store().damage());
        }
    }

    /**
     * Returns an action that does what the daily scrub of the host's current process would do. A later process must
     * find the damage by itself. The simulated engine reads its file only at a start, so the action reports that damage
     * in its place.
     */
    static Runnable dailyScrub(Host host, FileDamage.Kind kind) {
        var running = host.process();
        var api = host.openedApi();
        if (running == null || api == null) return () -> {};
        var store = api.state().store().backend().stored();
        return () -> running.submit("scrub", () -> {
            if (kind != FileDamage.Kind.FLIPPED_BIT_IN_ENGINE) readAll(store);
            else store.damage().reportTableDamage("a block has a wrong checksum");
        });
    }

    private static void readAll(Backend store) {
        try (var records = store.scan(Bucket.KEY, new byte[0], null)) {
            while (records.next()) {
                try {
                    records.value();
                } catch (DamagedRecordException e) {
                    // The store has recorded the damage.
                }
            }
        } catch (BackendClosedException e) {
            // A snapshot has replaced the store.
        }
    }

    private void awaitHealing(Host host, long memberId) {
        process.after(POLL_NANOS, "healed?", () -> {
            if (host.memberId() != memberId || host.hasLostState()) {
                onViolation.accept("MEMBER_KEPT " + host.name() + " has given up its disk because of a damaged store");
            } else if (hasHealed(host)) {
                host.disk().onStoreHealed();
                if (hosts.stream().noneMatch(any -> any.disk().hasDamagedStore())) damagedRecords.clear();
            } else {
                awaitHealing(host, memberId);
            }
        });
    }

    private boolean hasHealed(Host host) {
        var api = host.api();
        return api != null
                && api.serviceError() == null
                && !needsSnapshot(host)
                && !host.disk().isSyncing()
                && api.state().store().damage().recordCount() == 0
                && StoreInspection.of(host, null).isIntact();
    }
}
