import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.SnapshotFailed;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;

/** The entities of the benchmark. Each value that they write begins with the number of their writes, and is their next state. */
final class Entities {
    private static final byte[] EMPTY = new byte[Long.BYTES];

    /** Writes values of that size until the entity has that many or the time has come, and then reports their number. */
    record Persist(int bytes, long maxWrites, long deadlineNanos, boolean thenStop, CompletableFuture<Long> writes) {
        private boolean reportIfDone(byte[] state) {
            boolean done = count(state) >= maxWrites || System.nanoTime() - deadlineNanos >= 0;
            if (done) writes.complete(count(state));
            return done;
        }

        private byte[] next(byte[] state) {
            var value = new byte[bytes];
            ThreadLocalRandom.current().nextBytes(value);
            ByteBuffer.wrap(value).putLong(count(state) + 1);
            return value;
        }
    }

    private static long count(byte[] value) {
        return ByteBuffer.wrap(value).getLong();
    }

    static final class EventSourced extends EventSourcedBehavior<Persist, byte[], byte[]> {
        private final ActorRef<Persist> self;
        private final Set<String> tags;
        private final String snapshotPlugin;

        /** @param snapshotPlugin gets a snapshot after each event; empty for no snapshots */
        EventSourced(ActorRef<Persist> self, String id, Set<String> tags, String snapshotPlugin) {
            super(PersistenceId.ofUniqueId(id));
            this.self = self;
            this.tags = tags;
            this.snapshotPlugin = snapshotPlugin;
        }

        @Override
        public byte[] emptyState() {
            return EMPTY;
        }

        @Override
        public Set<String> tagsFor(byte[] event) {
            return tags;
        }

        @Override
        public String snapshotPluginId() {
            return snapshotPlugin;
        }

        /** Pekko only logs a failed snapshot, which would then count as written. */
        @Override
        public SignalHandler<byte[]> signalHandler() {
            return newSignalHandlerBuilder()
                    .onSignal(SnapshotFailed.class, (state, failed) -> JournalBench.check(false, failed.getFailure().toString()))
                    .build();
        }

        @Override
        public boolean shouldSnapshot(byte[] state, byte[] event, long sequence) {
            return !snapshotPlugin.isEmpty();
        }

        @Override
        public CommandHandler<Persist, byte[], byte[]> commandHandler() {
            return (state, command) -> {
                if (command.reportIfDone(state)) return command.thenStop ? Effect().stop() : Effect().none();
                return Effect().persist(command.next(state)).thenRun(() -> self.tell(command));
            };
        }

        @Override
        public EventHandler<byte[], byte[]> eventHandler() {
            return (state, event) -> {
                JournalBench.check(count(event) == count(state) + 1, "an event is out of order");
                return event;
            };
        }
    }

    static final class DurableState extends DurableStateBehavior<Persist, byte[]> {
        private final ActorRef<Persist> self;

        DurableState(ActorRef<Persist> self, String id) {
            super(PersistenceId.ofUniqueId(id));
            this.self = self;
        }

        @Override
        public byte[] emptyState() {
            return EMPTY;
        }

        @Override
        public org.apache.pekko.persistence.typed.state.javadsl.CommandHandler<Persist, byte[]> commandHandler() {
            return (state, command) -> {
                if (command.reportIfDone(state)) return command.thenStop ? Effect().stop() : Effect().none();
                return Effect().persist(command.next(state)).thenRun(() -> self.tell(command));
            };
        }
    }
}
