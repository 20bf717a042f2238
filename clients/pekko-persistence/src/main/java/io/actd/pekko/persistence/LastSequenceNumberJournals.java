package io.actd.pekko.persistence;

import io.actd.pekko.ActdStore;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.journal.EventAdapters;
import org.apache.pekko.persistence.query.javadsl.CurrentLastSequenceNumberByPersistenceIdQuery;

/**
 * The read journals with the interfaces that Pekko 1.2 has added. They inherit the method. With an older Pekko, the JVM
 * cannot load this class, so other classes may only call its static methods, and only if the interfaces exist.
 */
final class LastSequenceNumberJournals {
    private LastSequenceNumberJournals() {}

    static ActdReadJournal forJava(ExtendedActorSystem system, ActdStore shared, EventAdapters adapters) {
        return new ForJava(system, shared, adapters);
    }

    static ScalaReadJournal forScala(ActdReadJournal journal) {
        return new ForScala(journal);
    }

    private static final class ForJava extends ActdReadJournal
            implements CurrentLastSequenceNumberByPersistenceIdQuery {
        ForJava(ExtendedActorSystem system, ActdStore shared, EventAdapters adapters) {
            super(system, shared, adapters);
        }
    }

    private static final class ForScala extends ScalaReadJournal
            implements org.apache.pekko.persistence.query.scaladsl.CurrentLastSequenceNumberByPersistenceIdQuery {
        ForScala(ActdReadJournal journal) {
            super(journal);
        }
    }
}
