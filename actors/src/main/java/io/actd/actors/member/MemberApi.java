package io.actd.actors.member;

import io.actd.actors.api.LeaseApi;
import io.actd.actors.api.MembershipApi;
import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.watch.WatchApi;
import io.actd.persistence.identity.DiskIdentity;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A running member, for the process that runs it: all its doors ({@link io.actd.actors.api}), and how it ends. Thread-safe. */
public interface MemberApi extends ProposalApi, ReadApi, LeaseApi, WatchApi, MembershipApi {
    /** The number of commands and membership changes that wait here to be applied. */
    int pendingProposals();

    /** The identity of the disk with its log, and the history that the log belongs to. */
    DiskIdentity disk();

    /** Completed, never exceptionally, when this member has closed its files, with the reason why. */
    CompletionStage<ExitReason> whenExited();

    /** The failure that ended this member; null if there was none. */
    @Nullable
    Throwable failure();
}
