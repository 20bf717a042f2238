package io.actd.pekko.persistence;

import java.util.Optional;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.query.EventEnvelope;

/**
 * What {@link JournalMigration} persists to {@link ActdJournal}, so that an event keeps its sequence number, its time
 * and its metadata.
 *
 * @param payload the result of the journal's event adapter, with the tags
 * @param previous the sequence number at which the journal must end before this event
 */
record MigratedEvent(EventEnvelope original, Object payload, String manifest, long previous) {
    static Optional<MigratedEvent> in(AtomicWrite write) {
        return write.payload().head().payload() instanceof MigratedEvent event ? Optional.of(event) : Optional.empty();
    }

    AtomicWrite unwrap(AtomicWrite write) {
        var wrapper = write.payload().head();
        var event = wrapper.update(
                        original.sequenceNr(), wrapper.persistenceId(), false, wrapper.sender(), wrapper.writerUuid())
                .withPayload(payload)
                .withManifest(manifest);
        return AtomicWrite.apply(
                original.getEventMetaData().map(event::withMetadata).orElse(event));
    }
}
