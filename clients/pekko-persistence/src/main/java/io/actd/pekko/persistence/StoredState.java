package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.KeyValue;

/**
 * A durable state that is still serialized. Its revision is the version of its key, plus the revisions that it had
 * before a migration has created the key. Each payload of such a state has their number in its metadata.
 */
record StoredState(long revision, Payload payload) {
    static final StoredState NONE = new StoredState(0, Payload.none(""));

    static StoredState of(KeyValue stored) {
        var payload = Payload.of(stored.value());
        var before = payload.metadata();
        return new StoredState(stored.version() + (before == null ? 0 : before.revision()), payload);
    }

    /** The first value of a key whose state has this revision. */
    Payload asFirstVersion() {
        var state = payload.asState(revision, 0);
        return revision == 1
                ? state
                : state.withMetadata(new Payload(0, "", 0, "", Bytes.EMPTY, revision - 1, 0, null));
    }

    /** The value that replaces this one. */
    Payload followedBy(Payload next) {
        var before = payload.metadata();
        return before == null ? next : next.withMetadata(before);
    }
}
