package io.actd.grpc.service;

import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.protocol.EtcdError;

/** A read that etcd sends through its log. Without a leader it fails with the same error as a write (spec LM-1). */
record ReplicatedRead(ReadApi member, ReadTask read) implements ReadTask {
    @Override
    public void run() {
        read.run();
    }

    @Override
    public void reject(EtcdError error) {
        boolean waited = error == EtcdError.TIMEOUT && !member.status().hasLeader();
        read.reject(waited ? EtcdError.DEADLINE_EXCEEDED : error);
    }
}
