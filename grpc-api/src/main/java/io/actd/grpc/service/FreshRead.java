package io.actd.grpc.service;

import io.actd.grpc.call.Call;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.Reads;
import io.actd.protocol.Refusal;

/**
 * Goes on with a call once everything committed before is applied here. If the leader changes meanwhile, the next one is asked,
 * once: clients repeat a range that is refused for that reason, but not a login.
 */
record FreshRead(Reads member, Call call, Runnable then) implements ReadTask {
    @Override
    public void run() {
        try {
            then.run();
        } catch (RuntimeException e) {
            call.broken(e);
        }
    }

    @Override
    public void refused(Refusal refusal) {
        if (refusal != Refusal.LEADER_CHANGED) {
            call.refuse(refusal);
            return;
        }
        member.linearizableRead(new ReadTask() {
            @Override
            public void run() {
                FreshRead.this.run();
            }

            @Override
            public void refused(Refusal again) {
                call.refuse(again);
            }
        });
    }
}
