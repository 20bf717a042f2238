package io.actd.extensions.timetravel;

/**
 * The kinds of keys that an undo and an import refuse to change. Their clients rely on revisions and versions, which no
 * write can restore, or on being the only writer. {@link KeyProtection} recognizes them.
 */
enum ProtectedKey {
    JOURNAL("a Pekko journal. Entities could lose events, and a projection could repeat or miss them"),
    DURABLE_STATE("a Pekko durable state. Its revision cannot be restored, and a projection could miss the change"),
    PROJECTION("a Pekko projection. It could repeat or miss events"),
    PEKKO_CLUSTER("the membership of a Pekko cluster. A second cluster could form"),
    LOCK("a lock, an election or a similar use of a session. It could get two holders, or one that never releases it"),
    QUEUE("a queue. Items could be lost, or completed twice"),
    KUBERNETES("the coordination of Kubernetes. Its elections, address allocation or compaction could go wrong");

    /** Completes the sentence "The key is part of". */
    final String harm;

    ProtectedKey(String harm) {
        this.harm = harm;
    }
}
