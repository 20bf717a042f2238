package io.actd.grpc.service;

import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.grpc.call.UnaryCall;
import io.actd.protocol.EtcdError;

/**
 * Continues a call once everything committed before it is applied locally. If the leader changes meanwhile, the read is
 * retried once: clients retry a Range that fails for that reason, but not a login.
 */
record LinearizableRead(ReadApi member, UnaryCall call, Runnable then) implements ReadTask {
    @Override
    public void run() {
        try {
            then.run();
        } catch (RuntimeException e) {
            call.fail(e);
        }
    }

    @Override
    public void reject(EtcdError error) {
        if (error != EtcdError.LEADER_CHANGED) {
            call.reject(error);
            return;
        }
        member.linearizableRead(new ReadTask() {
            @Override
            public void run() {
                LinearizableRead.this.run();
            }

            @Override
            public void reject(EtcdError retryError) {
                call.reject(retryError);
            }
        });
    }
}
