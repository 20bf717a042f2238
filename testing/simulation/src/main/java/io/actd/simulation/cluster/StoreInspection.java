package io.actd.simulation.cluster;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.statemachine.ConsistentIndex;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The content of a host's store. It is read from a copy of the disk, so the member does not learn of any damage.
 *
 * @param loadable whether a start can load the store even without its checkpoint, which a crash during a compaction
 *     makes unusable
 * @param revision the revision of the newest record
 * @param damaged the keys of the records whose values are damaged
 */
public record StoreInspection(boolean loadable, long appliedIndex, long revision, Set<ByteString> damaged) {
    /** For a store that cannot be opened, and for a host that has none or is receiving a second one. */
    public static final StoreInspection UNUSABLE = new StoreInspection(false, 0, 0, Set.of());

    /** Inspects the store as it is, or as it would be after further damage. */
    public static StoreInspection of(Host host, @Nullable FileDamage further) {
        var disk = host.disk().copyImage().disk();
        if (further != null) further.applyTo(disk);
        var parent = host.config().dataDir().resolve("member").resolve("snap");
        try {
            var names = StoreDirectories.list(disk, parent);
            return names.size() == 1 ? read(disk, parent.resolve(names.getFirst())) : UNUSABLE;
        } catch (CorruptStoreException e) {
            return UNUSABLE;
        }
    }

    private static StoreInspection read(SimulatedDisk disk, Path directory) {
        var environment = new Environment(
                Clock.system(), disk, new SplittableRandom(0), new Failpoints(), MemoryBudgets.ofHeap(1 << 30));
        var damaged = new HashSet<ByteString>();
        boolean loadable = true;
        long revision = 0;
        try (var store = SplitBackend.open(
                        directory, path -> FileBackend.read(path, disk), environment, BlobBackend.Sizes.DEFAULT);
                var records = store.scan(Bucket.KEY, new byte[0], null)) {
            while (records.next()) {
                revision = RevisionKeys.main(records.key());
                try {
                    records.value();
                } catch (DamagedRecordException e) {
                    damaged.add(ByteString.copyFrom(records.key()));
                    loadable &= e.withBitFlippedBack() != null;
                }
            }
            return new StoreInspection(loadable, ConsistentIndex.read(store).index(), revision, damaged);
        }
    }

    /** Returns whether the store has an intact copy of this record, or has compacted it. */
    public boolean covers(ByteString key) {
        return RevisionKeys.main(key.toByteArray()) <= revision && !damaged.contains(key);
    }

    /** Returns whether the host has exactly one store, which has no damage. */
    public boolean isIntact() {
        return loadable && damaged.isEmpty();
    }
}
