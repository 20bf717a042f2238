package io.actd.multijvm.differential;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchCreateRequest.FilterType;
import io.actd.testkit.check.KeyRange;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.SplittableRandom;

/** Generates random steps. The same seed and the same responses lead to the same steps. */
final class StepGenerator {
    private static final int MAX_WATCHERS = 12;
    private static final long LEASE_SECONDS = 100_000;

    private final SplittableRandom random;
    private final StoreView store;
    private final KvRequests requests;
    private final Queue<Step> planned = new ArrayDeque<>();

    StepGenerator(long seed, StoreView store) {
        this.random = new SplittableRandom(seed);
        this.store = store;
        this.requests = new KvRequests(random, store);
    }

    Step next() {
        if (planned.isEmpty()) plan();
        return planned.remove();
    }

    private void plan() {
        int dice = random.nextInt(1000);
        if (dice < 300) {
            planned.add(new Step.Call<>(KVGrpc.getPutMethod(), requests.put(true)));
        } else if (dice < 520) {
            planned.add(new Step.Call<>(KVGrpc.getRangeMethod(), requests.range()));
        } else if (dice < 590) {
            planned.add(new Step.Call<>(KVGrpc.getDeleteRangeMethod(), requests.delete()));
        } else if (dice < 840) {
            planned.add(new Step.Call<>(KVGrpc.getTxnMethod(), new TxnRequests(random, requests).txn()));
        } else if (dice < 940) {
            lease();
        } else if (dice < 980) {
            watch();
        } else if (dice < 988) {
            planned.add(new Step.AwaitWatches()); // a compaction would cancel a watcher that is behind
            planned.add(new Step.Call<>(KVGrpc.getCompactMethod(), compaction()));
        } else if (dice < 998) {
            planned.add(new Step.Call<>(MaintenanceGrpc.getHashKVMethod(), hash()));
        } else {
            planned.add(new Step.Call<>(KVGrpc.getPutMethod(), requests.tooLargePut()));
        }
    }

    private void lease() {
        long lease = requests.lease();
        switch (random.nextInt(10)) {
            case 0, 1, 2 ->
                planned.add(new Step.Call<>(
                        LeaseGrpc.getLeaseGrantMethod(),
                        LeaseGrantRequest.newBuilder()
                                .setID(lease)
                                .setTTL(LEASE_SECONDS + random.nextInt(100))
                                .build()));
            case 3, 4 ->
                planned.add(new Step.Call<>(
                        LeaseGrpc.getLeaseRevokeMethod(),
                        LeaseRevokeRequest.newBuilder().setID(lease).build()));
            case 5, 6 ->
                planned.add(new Step.Call<>(
                        LeaseGrpc.getLeaseTimeToLiveMethod(),
                        LeaseTimeToLiveRequest.newBuilder()
                                .setID(lease)
                                .setKeys(random.nextBoolean())
                                .build()));
            case 7 -> planned.add(new Step.KeepAlive(lease));
            case 8 ->
                planned.add(new Step.Call<>(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance()));
            default -> oddGrant();
        }
    }

    /** Grants leases with TTLs around and beyond both limits (spec L-2). */
    private void oddGrant() {
        switch (random.nextInt(3)) {
            case 0 -> planned.add(new Step.GrantAndRevoke(random.nextInt(-3, 4)));
            case 1 -> planned.add(new Step.GrantAndRevoke(LEASE_SECONDS));
            default ->
                planned.add(new Step.Call<>(
                        LeaseGrpc.getLeaseGrantMethod(),
                        LeaseGrantRequest.newBuilder()
                                .setTTL(9_000_000_001L + random.nextInt(5))
                                .build()));
        }
    }

    private void watch() {
        if (!store.open().isEmpty() && (store.open().size() >= MAX_WATCHERS || random.nextInt(3) == 0)) {
            var watcher = store.open().get(random.nextInt(store.open().size()));
            if (random.nextInt(4) == 0) planned.add(new Step.AwaitWatches());
            planned.add(new Step.CancelWatch(watcher.id()));
            return;
        }
        int stream = random.nextInt(ServerConnection.STREAMS);
        WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder()
                .setKey(random.nextInt(6) == 0 ? ByteString.EMPTY : requests.key())
                .setRangeEnd(random.nextInt(3) == 0 ? KeyRange.ZERO : requests.rangeEnd())
                .setPrevKv(random.nextBoolean())
                .setProgressNotify(random.nextBoolean())
                .setStartRevision(startRevision());
        if (create.getRangeEnd().isEmpty()
                && create.getStartRevision() > 2
                && create.getStartRevision() < store.compacted()) {
            create.setStartRevision(2); // no key is older, so actd cancels the watch as etcd does (spec W-39)
        }
        if (random.nextInt(4) == 0) create.addFilters(FilterType.forNumber(random.nextInt(2)));
        if (random.nextInt(10) == 0) create.addFiltersValue(7); // spec W-10
        if (random.nextInt(4) == 0) watchId(stream, create);
        if (random.nextInt(4) == 0) create.setFragment(true);
        planned.add(new Step.OpenWatch(stream, create.build()));
    }

    /** Chooses a new id or one in use, but never the id of a cancelled watcher: etcd would mix up their events. */
    private void watchId(int stream, WatchCreateRequest.Builder create) {
        var inUse = store.open().stream()
                .map(StoreView.Watcher::id)
                .filter(id -> id.stream() == stream && id.id() != 0)
                .findAny();
        if (inUse.isPresent() && random.nextBoolean()) {
            create.setWatchId(inUse.get().id());
            return;
        }
        long id = random.nextInt(4) == 0 ? -2 - random.nextInt(1000) : 1_000 + random.nextInt(1_000_000);
        if (!store.wasUsed(stream, id)) create.setWatchId(id);
    }

    private long startRevision() {
        return switch (random.nextInt(8)) {
            case 0, 1, 2 -> 0;
            case 3 -> store.revision() + random.nextInt(20);
            case 4 -> Math.max(0, store.compacted());
            case 5 -> random.nextInt(8) == 0 ? -1 - random.nextInt(3) : 1;
            default -> random.nextLong(1, store.revision() + 1);
        };
    }

    private CompactionRequest compaction() {
        long revision =
                switch (random.nextInt(6)) {
                    case 0 -> store.compacted();
                    case 1 -> store.revision() + 1 + random.nextInt(3);
                    case 2 -> store.revision();
                    case 3 -> -1;
                    default -> random.nextLong(Math.max(0, store.compacted()), store.revision() + 1);
                };
        return CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(random.nextBoolean())
                .build();
    }

    /** Never requests the compacted revision itself, because etcd may respond with a cached hash (spec MT-15). */
    private HashKVRequest hash() {
        long revision =
                switch (random.nextInt(4)) {
                    case 0 -> store.revision() + 1;
                    case 1 -> Math.max(0, store.compacted() - 1);
                    default -> Math.max(0, store.compacted()) + 1 + random.nextInt(3);
                };
        return HashKVRequest.newBuilder().setRevision(revision).build();
    }
}
