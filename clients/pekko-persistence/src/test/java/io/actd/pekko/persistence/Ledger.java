package io.actd.pekko.persistence;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.DeleteSnapshotsSuccess;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.journal.Tagged;

/** A persistent actor that persists the events it receives and then replies. */
class Ledger extends AbstractPersistentActor {
    record Write(List<?> events) {}

    /** Persists each event on its own, without waiting for the one before. The last one is replied to. */
    record WriteAsync(List<String> events) {}

    record Delete(long to) {}

    record Save(Object state) {}

    record DeleteSnapshots(long to) {}

    enum Ask {
        EVENTS,
        SEQUENCE,
        STOP
    }

    private final String id;
    private final Recovery recovery;
    private final ArrayList<String> events = new ArrayList<>();
    private ActorRef replyTo = ActorRef.noSender();

    Ledger(String id, Recovery recovery) {
        this.id = id;
        this.recovery = recovery;
    }

    static ActorRef of(ActorSystem system, String id) {
        return of(system, id, Recovery.create());
    }

    static ActorRef of(ActorSystem system, String id, Recovery recovery) {
        return system.actorOf(Props.create(Ledger.class, () -> new Ledger(id, recovery)));
    }

    @SuppressWarnings("unchecked")
    static <T> T ask(ActorRef ledger, Object request) throws Exception {
        return (T) Patterns.ask(ledger, request, Duration.ofSeconds(30))
                .toCompletableFuture()
                .get();
    }

    /** Writes one atomic batch. */
    static long write(ActorRef ledger, String... events) throws Exception {
        return ask(ledger, new Write(List.of(events)));
    }

    static void stop(ActorSystem system, ActorRef ledger) throws Exception {
        Patterns.gracefulStop(ledger, Duration.ofSeconds(30))
                .toCompletableFuture()
                .get();
    }

    @Override
    public String persistenceId() {
        return id;
    }

    @Override
    public void onPersistRejected(Throwable cause, Object event, long sequence) {
        events.add("rejected");
    }

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequence) {
        replyTo.tell(cause.getMessage(), getSelf());
    }

    @Override
    public Recovery recovery() {
        return recovery;
    }

    @Override
    public AbstractActor.Receive createReceiveRecover() {
        return receiveBuilder()
                .match(String.class, events::add)
                .match(SnapshotOffer.class, offer -> events.add("snapshot " + offer.snapshot()))
                .build();
    }

    @Override
    public AbstractActor.Receive createReceive() {
        return receiveBuilder()
                .match(Write.class, write -> {
                    var sender = getSender();
                    replyTo = sender;
                    var left = new int[] {write.events.size()};
                    persistAll(write.events, event -> {
                        events.add((String) (event instanceof Tagged tagged ? tagged.payload() : event));
                        if (--left[0] == 0) sender.tell(lastSequenceNr(), getSelf());
                    });
                })
                .match(WriteAsync.class, write -> {
                    replyTo = getSender();
                    for (var event : write.events) persistAsync(event, events::add);
                    deferAsync(replyTo, sender -> sender.tell(lastSequenceNr(), getSelf()));
                })
                .match(Delete.class, delete -> {
                    replyTo = getSender();
                    deleteMessages(delete.to);
                })
                .match(Save.class, save -> {
                    replyTo = getSender();
                    saveSnapshot(save.state);
                })
                .match(DeleteSnapshots.class, forget -> {
                    replyTo = getSender();
                    deleteSnapshots(SnapshotSelectionCriteria.create(forget.to, Long.MAX_VALUE));
                })
                .match(DeleteMessagesSuccess.class, done -> replyTo.tell("done", getSelf()))
                .match(DeleteSnapshotsSuccess.class, done -> replyTo.tell("done", getSelf()))
                .match(SaveSnapshotSuccess.class, done -> replyTo.tell("done", getSelf()))
                .match(
                        SaveSnapshotFailure.class,
                        failed -> replyTo.tell(failed.cause().getMessage(), getSelf()))
                .match(
                        DeleteMessagesFailure.class,
                        failed -> replyTo.tell(failed.cause().getMessage(), getSelf()))
                .matchEquals(Ask.EVENTS, ask -> getSender().tell(List.copyOf(events), getSelf()))
                .matchEquals(Ask.SEQUENCE, ask -> getSender().tell(lastSequenceNr(), getSelf()))
                .build();
    }
}
