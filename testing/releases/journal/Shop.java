import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.SaveSnapshotSuccess;

/**
 * Writes Pekko's data with the plugins of a release. The arguments are the endpoint, the password of root, and the
 * names of the classes to run. Those are separate files, because an earlier release can compile only some of them.
 */
public final class Shop {
    /** Persists a list of events, saves a string as its snapshot, and deletes the events up to a number. */
    private static final class Entity extends AbstractPersistentActor {
        private final String id;
        private ActorRef replyTo;

        Entity(String id) {
            this.id = id;
        }

        @Override
        public String persistenceId() {
            return id;
        }

        @Override
        public Receive createReceiveRecover() {
            return receiveBuilder().matchAny(ignored -> {}).build();
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(DeleteMessagesSuccess.class, done -> reply())
                    .match(SaveSnapshotSuccess.class, done -> reply())
                    .matchAny(this::execute)
                    .build();
        }

        private void execute(Object command) {
            replyTo = getSender();
            if (command instanceof List<?> events) {
                persistAll(events, event -> {});
                defer(command, persisted -> reply());
            } else if (command instanceof Long sequence) {
                deleteMessages(sequence);
            } else {
                saveSnapshot(command);
            }
        }

        private void reply() {
            replyTo.tell("done", getSelf());
        }
    }

    /** Starts an entity, and lets it execute the commands in turn. */
    static void tell(ActorSystem system, String id, Object... commands) {
        var entity = system.actorOf(Props.create(Entity.class, () -> new Entity(id)));
        for (var command : commands) ask(entity, command);
    }

    static Object ask(ActorRef actor, Object message) {
        return Patterns.ask(actor, message, Duration.ofMinutes(1))
                .toCompletableFuture()
                .join();
    }

    @SuppressWarnings("unchecked")
    public static void main(String[] arguments) throws ReflectiveOperationException {
        var settings = ConfigFactory.parseString("""
                actd { endpoints = ["%s"], user = root, password = %s }
                pekko.persistence { journal.plugin = actd.journal, snapshot-store.plugin = actd.snapshot }
                old-state { class = io.actd.pekko.persistence.ActdStateStoreProvider, prefix = old/ }
                """.formatted(arguments[0], arguments[1]));
        var system = ActorSystem.create("shop", settings.withFallback(ConfigFactory.load()));
        try {
            for (var name : List.of(arguments).subList(2, arguments.length)) {
                var part = Class.forName(name).getDeclaredConstructor().newInstance();
                ((Consumer<ActorSystem>) part).accept(system);
            }
        } finally {
            system.terminate();
        }
    }
}
