package io.actd.actors.member;

import io.actd.actors.api.Leases;
import io.actd.actors.api.Membership;
import io.actd.actors.api.Proposals;
import io.actd.actors.api.Reads;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.actors.watch.Watches;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A running member, for the process that runs it: all its doors ({@link io.actd.actors.api}), and how it ends. Thread-safe. */
public interface MemberApi extends Proposals, Reads, Leases, Watches, Membership {
    /** The number of commands and membership changes that wait here to be applied. */
    int pendingProposals();

    /** The identity of the disk with its log, and the history that the log belongs to. */
    DiskIdentity disk();

    /** Completed, never exceptionally, when this member has closed its files, with the reason why. */
    CompletionStage<MemberEnd> ended();

    /** The failure that ended this member; null if there was none. */
    @Nullable
    Throwable failure();
}
