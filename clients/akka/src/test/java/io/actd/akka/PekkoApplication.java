package io.actd.akka;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.client.Bytes;
import io.actd.pekko.ActdStore;
import io.actd.pekko.ClusterJoin;
import io.actd.pekko.persistence.ActdProjection;
import io.actd.pekko.persistence.ActdReadJournal;
import io.actd.pekko.persistence.SliceOffset;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.ProjectionManagement;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * One node of an application with a shopping cart. The build renames this class as it renames the plugins, so it exists
 * for both toolkits. All methods but {@link #join} block.
 */
final class PekkoApplication implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String ID = "cart|1";
    private static final String TAG = "added";

    private static final String SETTINGS = """
            actd {
              join.name = shop
              session-timeout = 1m
              lease.lease-operation-timeout = 1m
            }
            pekko {
              loglevel = WARNING
              logger-startup-timeout = 1m
              use-slf4j = off
              actor.serialization-bindings."io.actd.akka.Cart" = jackson-cbor
              actor.typed.library-extensions = [] # the receptionist would need pekko-cluster-typed
              remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
              remote.artery.bind.bind-timeout = 1m
              cluster { gossip-interval = 200ms, leader-actions-interval = 200ms, jmx.enabled = off }
              projection.management { ask-timeout = 20s, operation-timeout = 1m }
              persistence {
                journal.plugin = actd.journal
                snapshot-store.plugin = actd.snapshot
                state.plugin = actd.state
                journal-plugin-fallback.circuit-breaker.call-timeout = 1m
                snapshot-store-plugin-fallback.circuit-breaker.call-timeout = 1m
              }
            }
            """;

    private enum Command {
        GET_RECOVERED,
        SAVE_SNAPSHOT
    }

    private final ActorSystem system;

    /** @param more further settings in HOCON */
    PekkoApplication(String endpoints, String more) throws IOException {
        var config = ConfigFactory.parseString("actd.endpoints = \"" + endpoints + "\"\n" + more)
                .withFallback(ConfigFactory.parseString(SETTINGS))
                .withFallback(ownDefaults())
                .withFallback(ConfigFactory.load())
                .resolve();
        this.system = ActorSystem.create("shop", config);
    }

    /** The class path has the modules for both toolkits, and both define the settings under {@code actd}. */
    private static Config ownDefaults() throws IOException {
        var modules = Stream.of(ActdStore.class, ActdReadJournal.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (var loader = new URLClassLoader(modules, null)) {
            return ConfigFactory.parseResources(loader, "reference.conf");
        }
    }

    ActorSystem system() {
        return system;
    }

    /** Returns a future that completes when this node is up. */
    CompletableFuture<?> join() {
        return ClusterJoin.cluster(system).toCompletableFuture();
    }

    /** Persists one tagged event for each item, in one atomic write. */
    void add(String... items) {
        askCart(List.of(items));
    }

    void saveSnapshot() {
        askCart(Command.SAVE_SNAPSHOT);
    }

    /** The snapshot and the events that the cart recovers from. */
    Object recovered() {
        return askCart(Command.GET_RECOVERED);
    }

    private Object askCart(Object command) {
        var cart = system.actorOf(Props.create(CartActor.class, CartActor::new));
        var reply = Patterns.ask(cart, command, TIMEOUT).toCompletableFuture().join();
        system.stop(cart);
        return reply;
    }

    List<Object> eventsByTag() {
        return PersistenceQuery.get(system)
                .getReadJournalFor(ActdReadJournal.class, ActdReadJournal.IDENTIFIER)
                .currentEventsByTag(TAG, Offset.noOffset())
                .map(EventEnvelope::event)
                .runWith(Sink.seq(), system)
                .toCompletableFuture()
                .join();
    }

    /** Starts a projection by slices that appends each item and its slice to the key {@code items}. */
    void startProjection() {
        Adapter.spawnAnonymous(
                system,
                ActdProjection.exactlyOnce(
                        ProjectionId.of("items", "all"),
                        EventSourcedProvider.<Cart.Added>eventsBySlices(
                                Adapter.toTyped(system), ActdReadJournal.IDENTIFIER, "cart", 0, 1023),
                        (transaction, envelope) -> {
                            var earlier = transaction
                                    .get("items")
                                    .map(Bytes::toString)
                                    .orElseThrow();
                            transaction.put(
                                    "items",
                                    Bytes.of(earlier + envelope.event().item() + "@" + envelope.slice() + " "));
                        }));
    }

    /** The persistence ID and the sequence number in the offset that Pekko's management reports. */
    String managedOffset() {
        var offset = ProjectionManagement.get(Adapter.toTyped(system))
                .<SliceOffset>getOffset(ProjectionId.of("items", "all"))
                .toCompletableFuture()
                .join()
                .orElseThrow();
        return offset.persistenceId() + " " + offset.sequenceNr();
    }

    void setDurableState(long revision, Cart.Contents state) {
        states().upsertObject(ID, revision, state, TAG).toCompletableFuture().join();
    }

    Cart.Contents durableState() {
        return states().getObject(ID).toCompletableFuture().join().value().orElseThrow();
    }

    @SuppressWarnings("unchecked")
    private DurableStateUpdateStore<Cart.Contents> states() {
        return DurableStateStoreRegistry.get(system)
                .getDurableStateStoreFor(DurableStateUpdateStore.class, "actd.state");
    }

    @Override
    public void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private static final class CartActor extends AbstractPersistentActor {
        private final List<Object> recovered = new ArrayList<>();
        private final List<String> items = new ArrayList<>();
        private ActorRef replyTo = ActorRef.noSender();

        @Override
        public String persistenceId() {
            return ID;
        }

        @Override
        public Receive createReceiveRecover() {
            return receiveBuilder()
                    .match(SnapshotOffer.class, offer -> {
                        recovered.add(offer.snapshot());
                        items.addAll(((Cart.Contents) offer.snapshot()).items());
                    })
                    .match(Cart.Added.class, event -> {
                        recovered.add(event);
                        items.add(event.item());
                    })
                    .build();
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(List.class, this::onAdd)
                    .matchEquals(Command.GET_RECOVERED, get -> getSender().tell(List.copyOf(recovered), getSelf()))
                    .matchEquals(Command.SAVE_SNAPSHOT, save -> {
                        replyTo = getSender();
                        saveSnapshot(new Cart.Contents(items));
                    })
                    .match(SaveSnapshotSuccess.class, saved -> replyTo.tell(saved, getSelf()))
                    .build();
        }

        private void onAdd(List<?> added) {
            var events = added.stream().map(item -> new Tagged(new Cart.Added((String) item), Set.of(TAG)));
            persistAll(events.toList(), event -> {});
            defer(added, done -> getSender().tell(done, getSelf()));
        }
    }
}
