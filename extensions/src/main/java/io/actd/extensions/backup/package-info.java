/**
 * The member's side of a continuous backup: the ReadLog method, which returns the entries that the member has applied.
 * The backup itself runs in {@code actdctl backup run}.
 */
@NullMarked
@UsesInternals({
    CommandPayload.class,
    Compressor.class,
    Entry.class,
    Payload.class,
    Platform.class,
    StateMachine.class,
    StoreBuilder.class,
    Wal.class,
    WalEntryReader.class,
    WalExtension.class
})
package io.actd.extensions.backup;

import io.actd.statemachine.StateMachine;
import io.actd.persistence.environment.Platform;
import io.actd.persistence.backend.Compressor;
import io.actd.raft.Payload;
import io.actd.persistence.wal.WalEntryReader;
import io.actd.persistence.wal.WalExtension;
import io.actd.raft.Entry;
import io.actd.statemachine.restore.StoreBuilder;
import io.actd.persistence.wal.Wal;
import io.actd.statemachine.CommandPayload;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
