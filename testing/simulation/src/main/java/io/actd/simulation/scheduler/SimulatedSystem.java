package io.actd.simulation.scheduler;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import io.actd.persistence.wal.WalBatch;
import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.stream.ActorMaterializer;
import org.apache.pekko.stream.ActorMaterializerSettings;
import org.apache.pekko.stream.Materializer;

/** Creates actor systems whose dispatchers and timers all use the run queue. */
public final class SimulatedSystem {
    private static final List<String> UNUSED = List.of(
            "pekko.actor.serialization-bindings",
            "pekko.actor.serialization-identifiers",
            "pekko.actor.serializers",
            "pekko.cluster",
            "pekko.grpc",
            "pekko.http",
            "pekko.io",
            "pekko.remote");
    private static final ActorSystemSetup SETUP = ActorSystemSetup.create(
            BootstrapSetup.create(Optional.of(new ResourceHidingLoader()), Optional.of(config()), Optional.empty()));

    private SimulatedSystem() {}

    /**
     * Creates the actor system of a process. Its guardian starts with the next steps of the queue.
     *
     * @param listener receives all batches that its WAL recovers and writes
     */
    public static <T> ActorSystem<T> create(
            VirtualProcess process, Behavior<T> guardian, ObservedJournal.Listener listener) {
        var setup = SETUP.withSetup(new ObservedJournal.ListenerSetup(listener));
        return process.start(() -> ActorSystem.create(guardian, "actd", setup));
    }

    /** Starts a materializer whose streams run on the run queue, until the system terminates. */
    @SuppressWarnings("deprecation") // the newer factories start the system materializer, which blocks on an actor
    public static CompletableFuture<Materializer> materializer(ActorSystem<?> system) {
        var started = new CompletableFuture<Materializer>();
        var settings = ActorMaterializerSettings.create(system.classicSystem());
        Behavior<Void> owner = Behaviors.setup(context -> {
            started.complete(ActorMaterializer.create(settings, Adapter.toClassic(context)));
            return Behaviors.empty();
        });
        system.systemActorOf(owner, "streams", Props.empty());
        return started;
    }

    /**
     * Hides files that each new actor system would read again, which dominates its startup time: the manifests of all
     * jars, and the default settings, which {@link #config} already contains.
     */
    private static final class ResourceHidingLoader extends ClassLoader {
        private static final Set<String> HIDDEN = Set.of("META-INF/MANIFEST.MF", "reference.conf");

        ResourceHidingLoader() {
            super(SimulatedSystem.class.getClassLoader());
        }

        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            return HIDDEN.contains(name) ? Collections.emptyEnumeration() : super.getResources(name);
        }
    }

    private static Config config() {
        var all = ConfigFactory.parseString("""
                        pekko {
                          # The only logger that starts without blocking; actd itself logs through SLF4J.
                          loggers = ["org.apache.pekko.event.Logging$StandardOutLogger"]
                          use-slf4j = off
                          # These block while they start, and the simulation needs none of them.
                          library-extensions = []
                          loglevel = OFF
                          stdout-loglevel = OFF
                          log-dead-letters = off
                          log-dead-letters-during-shutdown = off
                          jvm-exit-on-fatal-error = off
                          jvm-shutdown-hooks = off
                          coordinated-shutdown.run-by-jvm-shutdown-hook = off
                          coordinated-shutdown.run-by-actor-system-terminate = off
                          actor.provider = local
                          scheduler.implementation = "%s"
                        }
                        actd.scheduler.cpus = 2
                        actd.wal-journal {
                          event-adapters.tap = "%s"
                          event-adapter-bindings."%s" = tap
                        }
                        """.formatted(
                        VirtualScheduler.class.getName(), ObservedJournal.class.getName(), WalBatch.class.getName()))
                .withFallback(ConfigFactory.load());
        return withRunQueue(withoutUnused(all).root()).toConfig();
    }

    /** Removes settings that no simulated member uses, because Pekko Persistence merges all settings at each start. */
    private static Config withoutUnused(Config all) {
        var reduced = all.withOnlyPath("pekko").withFallback(all.withOnlyPath("actd"));
        for (var unused : UNUSED) reduced = reduced.withoutPath(unused);
        var emptySections = UNUSED.stream().map(path -> path + " {}").collect(Collectors.joining("\n"));
        return reduced.withFallback(ConfigFactory.parseString(emptySections));
    }

    /** Makes all dispatchers use the run queue. Each object with the setting {@code executor} is a dispatcher. */
    private static ConfigObject withRunQueue(ConfigObject object) {
        var changed = object;
        for (Map.Entry<String, ConfigValue> entry : object.entrySet()) {
            if (entry.getValue() instanceof ConfigObject inner) {
                changed = changed.withValue(entry.getKey(), withRunQueue(inner));
            }
        }
        if (!object.containsKey("executor")) return changed;
        return changed.withValue("type", ConfigValueFactory.fromAnyRef(RunQueueConfigurator.class.getName()));
    }
}
