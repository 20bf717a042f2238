import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotProtocol;
import org.apache.pekko.persistence.journal.Tagged;

/** Tagged events, and a snapshot with metadata. */
final class Tags implements Consumer<ActorSystem> {
    @Override
    public void accept(ActorSystem system) {
        var sale = Set.of("sale");
        Shop.tell(system, "cart|1", List.of(new Tagged("apple", sale), "bag", new Tagged("plum", sale)));

        var snapshots = Persistence.get(system)
                .snapshotStoreFor("actd.snapshot", ConfigFactory.empty());
        var metadata = new SnapshotMetadata("cart|1", 3, 0).withMetadata("replica A");
        Shop.ask(snapshots, new SnapshotProtocol.SaveSnapshot(metadata, "three things"));
    }
}
