package io.actd.member;

import io.actd.door.Leases;
import io.actd.door.Membership;
import io.actd.door.Proposals;
import io.actd.door.Reads;
import io.actd.identity.DiskIdentity;
import io.actd.watch.Watches;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A running member, for the process that runs it: all its doors ({@link io.actd.door}), and how it ends. Thread-safe. */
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
