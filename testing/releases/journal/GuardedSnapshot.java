import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotProtocol;

/** A snapshot that is ahead of the events, so that its entity recovers only because it is marked as guarded. */
final class GuardedSnapshot implements Consumer<ActorSystem> {
    @Override
    public void accept(ActorSystem system) {
        Shop.tell(system, "safe|1", List.of("coin"));

        var snapshots = Persistence.get(system).snapshotStoreFor("actd.snapshot", ConfigFactory.empty());
        Shop.ask(snapshots, new SnapshotProtocol.SaveSnapshot(new SnapshotMetadata("safe|1", 2, 0), "two coins"));
    }
}
