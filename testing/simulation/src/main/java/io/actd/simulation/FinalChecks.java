package io.actd.simulation;

import io.actd.actors.api.LogMemory;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.simulation.client.Client;
import io.actd.simulation.client.Prober;
import io.actd.simulation.cluster.Host;
import io.actd.statemachine.StateView;
import io.actd.statemachine.lease.LeaseTable.LeaseInfo;
import io.actd.statemachine.range.DeferredResponse;
import io.actd.testkit.check.History;
import io.actd.testkit.check.KeyRange;
import java.util.ArrayList;
import java.util.List;

/**
 * The checks that run after all faults have healed: every member accepts a write, all members apply the same entries,
 * their KV hashes are equal, and they hold no memory for calls that have ended.
 */
final class FinalChecks {
    /** The budgets that only calls in progress use. */
    private static final List<Budget> TRANSIENT =
            List.of(Budget.REQUESTS, Budget.REPLIES, Budget.LONG_LIVED, Budget.WATCH_EVENTS, Budget.RENEWALS);

    private final List<Host> hosts;
    private final List<Prober> probers;

    FinalChecks(Client.Context context) {
        this.hosts = context.hosts().stream().filter(Host::isInService).toList();
        this.probers = hosts.stream().map(context::pinnedTo).map(Prober::new).toList();
    }

    void start() {
        probers.forEach(Prober::start);
    }

    /**
     * Returns whether all probe writes have succeeded, all keys with a TTL have expired, and all members have the same
     * applied index and this revision.
     */
    boolean hasConverged(long collectedRevision) {
        if (!probers.stream().allMatch(Prober::succeeded)) return false;
        long applied = -1;
        for (var host : hosts) {
            var api = host.api();
            if (api == null || api.state().isCorrupt()) return false;
            long appliedIndex = api.state().appliedIndex();
            if (applied != -1 && appliedIndex != applied) return false;
            applied = appliedIndex;
            if (api.state().store().revision() != collectedRevision) return false;
            if (api.state().leases().all().stream().anyMatch(LeaseInfo::isImplicit)) return false;
        }
        return true;
    }

    /** Returns the differences between the members' final states as violations; empty if there are none. */
    List<String> verify(long collectedRevision) {
        var violations = new ArrayList<String>();
        if (!hasConverged(collectedRevision)) {
            violations.add("LIVENESS members did not converge after all faults healed: watched revision "
                    + collectedRevision + ", " + describeHosts());
            return violations;
        }
        HashKVResponse first = null;
        List<Object> tables = null;
        for (var host : hosts) {
            var api = host.api();
            if (api == null) continue;
            var hostTables = List.<Object>of(
                    api.state().leases().all(), api.state().members().all());
            if (tables == null) {
                tables = hostTables;
            } else if (!hostTables.equals(tables)) {
                violations.add("TABLES of " + host.name() + " differ: " + hostTables + " from " + tables);
            }
            violations.addAll(orphanedLeaseKeys(host.name(), api.state()));
            var outcome = api.state().maintenance().hashKv(HashKVRequest.getDefaultInstance());
            if (!(outcome instanceof Outcome.Success ok)) {
                violations.add("HASH request failed on " + host.name() + ": " + outcome);
                continue;
            }
            var hash = (HashKVResponse) ok.response();
            if (first == null) {
                first = hash;
            } else if (hash.getHash() != first.getHash() && hash.getCompactRevision() == first.getCompactRevision()) {
                violations.add("HASH of " + host.name() + " differs: " + hash + " from " + first);
            }
        }
        return violations;
    }

    /**
     * Returns a violation for each transient budget that is in use, or was released twice, and for tasks that are still
     * queued.
     */
    List<String> unreleasedMemory() {
        var violations = new ArrayList<String>();
        for (var host : hosts) {
            var api = host.api();
            var server = host.server();
            if (server != null && server.queuedTasks() > 0) {
                violations.add("QUEUES_EMPTY " + host.name() + " has " + server.queuedTasks() + " queued tasks");
            }
            for (var budget : TRANSIENT) {
                long bytes = api == null ? 0 : api.memory().of(budget).usedBytes();
                if (bytes != 0) violations.add("MEMORY_RELEASED " + host.name() + " holds " + bytes + " in " + budget);
            }
            if (api != null && api.memory().of(LogMemory.PROPOSALS).usedBytes() != 0) {
                violations.add("MEMORY_RELEASED " + host.name() + " holds memory for proposals");
            }
        }
        return violations;
    }

    /** Finds keys that outlived their lease (spec L-4). */
    private static List<String> orphanedLeaseKeys(String name, StateView state) {
        var allKeys = RangeRequest.newBuilder().setKey(KeyRange.ZERO).setRangeEnd(KeyRange.ZERO);
        return ((RangeResponse) DeferredResponse.ofRange(state.store(), allKeys.build(), state.current()::header)
                        .readAll())
                .getKvsList().stream()
                        .filter(keyValue -> keyValue.getLease() != 0)
                        .filter(keyValue -> state.leases().find(keyValue.getLease()) == null)
                        .map(keyValue -> History.Rule.LEASE_LEAVES_NOTHING + " but at " + name + " " + keyValue)
                        .toList();
    }

    private List<String> describeHosts() {
        return hosts.stream()
                .map(host -> {
                    var api = host.api();
                    return host.name() + " "
                            + (api == null
                                    ? "is not serving"
                                    : api.status() + " applied " + api.state().appliedIndex() + " revision "
                                            + api.state().store().revision());
                })
                .toList();
    }
}
