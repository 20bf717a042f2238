package io.actd.actors.member;

import io.actd.actors.api.LeaseApi;
import io.actd.actors.api.MembershipApi;
import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.watch.WatchApi;
import io.actd.persistence.identity.DiskIdentity;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A running member, as its process sees it: all interfaces of {@link io.actd.actors.api}, and its exit status.
 * Thread-safe.
 */
public interface MemberApi extends ProposalApi, ReadApi, LeaseApi, WatchApi, MembershipApi {
    /** Returns the number of local commands and membership changes that are waiting to be applied. */
    int pendingProposals();

    /** Returns the identity of the disk that holds the WAL, and the cluster incarnation that the WAL belongs to. */
    DiskIdentity disk();

    /** Returns a stage that completes, never exceptionally, when this member has closed its files. */
    CompletionStage<ExitReason> whenExited();

    /** Returns the failure that made this member exit; null if there was none. */
    @Nullable
    Throwable failure();
}
