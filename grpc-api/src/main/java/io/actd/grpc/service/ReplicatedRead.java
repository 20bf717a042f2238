package io.actd.grpc.service;

import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.protocol.EtcdError;

/** A question that etcd puts into its log. If nobody leads, it ends as a write does (spec LM-1). */
record ReplicatedRead(ReadApi member, ReadTask read) implements ReadTask {
    @Override
    public void run() {
        read.run();
    }

    @Override
    public void reject(EtcdError refusal) {
        boolean waited = refusal == EtcdError.TIMEOUT && !member.status().hasLeader();
        read.reject(waited ? EtcdError.DEADLINE_EXCEEDED : refusal);
    }
}
