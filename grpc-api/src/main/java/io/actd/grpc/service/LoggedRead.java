package io.actd.grpc.service;

import io.actd.actors.api.ReadTask;
import io.actd.actors.api.Reads;
import io.actd.protocol.Refusal;

/** A question that etcd puts into its log. If nobody leads, it ends as a write does (spec LM-1). */
record LoggedRead(Reads member, ReadTask read) implements ReadTask {
    @Override
    public void run() {
        read.run();
    }

    @Override
    public void refused(Refusal refusal) {
        boolean waited = refusal == Refusal.TIMEOUT && !member.status().hasLeader();
        read.refused(waited ? Refusal.DEADLINE_EXCEEDED : refusal);
    }
}
