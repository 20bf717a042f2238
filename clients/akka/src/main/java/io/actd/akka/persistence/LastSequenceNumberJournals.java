package io.actd.akka.persistence;

import akka.actor.ExtendedActorSystem;
import akka.persistence.journal.EventAdapters;
import io.actd.akka.ActdStore;

/**
 * Replaces the class of {@code actd-pekko-persistence}. Akka 2.6 has no interface for the query of the last sequence
 * number, so these are the plain read journals, which have the method all the same.
 */
final class LastSequenceNumberJournals {
    private LastSequenceNumberJournals() {}

    static ActdReadJournal forJava(ExtendedActorSystem system, ActdStore shared, EventAdapters adapters) {
        return new ActdReadJournal(system, shared, adapters);
    }

    static ScalaReadJournal forScala(ActdReadJournal journal) {
        return new ScalaReadJournal(journal);
    }
}
