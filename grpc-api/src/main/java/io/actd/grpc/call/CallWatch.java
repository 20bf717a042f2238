package io.actd.grpc.call;

import io.actd.grpc.metrics.ApiMetrics;
import io.actd.actors.api.Reads;
import io.actd.protocol.Refusal;
import java.time.Duration;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.stage.AbstractInOutHandler;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.stream.stage.TimerGraphStageLogic;
import org.jspecify.annotations.Nullable;

/**
 * The last stage of every stream of answers. It counts the answers and how the call ended. It ends the call when its deadline has
 * passed, when the answers come from a corrupt store, or when the client asked for a leader and three checks in a row found none
 * (spec W-29).
 */
final class CallWatch extends GraphStage<FlowShape<StreamResponse, StreamResponse>> {
    static final int CHECKS_WITHOUT_LEADER = 3;
    private static final String LEADER = "leader";
    private static final String DEADLINE = "deadline";

    private final Inlet<StreamResponse> in = Inlet.create("CallWatch.in");
    private final Outlet<StreamResponse> out = Outlet.create("CallWatch.out");
    private final FlowShape<StreamResponse, StreamResponse> shape = FlowShape.of(in, out);
    private final ApiMetrics.Rpc counters;
    private final long mark;
    private final Caller caller;
    private final Duration leaderChecks;
    private final Reads member;
    private final @Nullable AuditedStream audited;

    /**
     * @param leaderChecks their period, if the caller asks for a leader
     * @param audited null if the call is not written down
     */
    CallWatch(
            ApiMetrics.Rpc counters,
            long mark,
            Caller caller,
            Duration leaderChecks,
            Reads member,
            @Nullable AuditedStream audited) {
        this.audited = audited;
        this.counters = counters;
        this.mark = mark;
        this.caller = caller;
        this.leaderChecks = leaderChecks;
        this.member = member;
    }

    @Override
    public FlowShape<StreamResponse, StreamResponse> shape() {
        return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends TimerGraphStageLogic {
        private int checksWithoutLeader;
        private GrpcStatus status = GrpcStatus.CLIENT_LEFT; // unless something else happens

        Logic() {
            super(shape);
            var handler = new AbstractInOutHandler() {
                @Override
                public void onPush() {
                    var response = grab(in);
                    if (member.state().isCorrupt()) {
                        fail(new RpcFailure(Refusal.STORE_CORRUPT));
                        return;
                    }
                    counters.sent(response.sizeBytes());
                    if (audited != null && response instanceof StreamResponse.Whole whole)
                        audited.sent(whole.message());
                    push(out, response);
                }

                @Override
                public void onPull() {
                    pull(in);
                }

                @Override
                public void onUpstreamFinish() {
                    status = GrpcStatus.OK;
                    completeStage();
                }

                @Override
                public void onUpstreamFailure(Throwable failure) {
                    fail(RpcFailure.of(failure));
                }
            };
            setHandler(in, handler);
            setHandler(out, handler);
        }

        @Override
        public void preStart() {
            if (caller.requireLeader()) scheduleAtFixedRate(LEADER, leaderChecks, leaderChecks);
            if (caller.deadlineNanos() != 0) scheduleOnce(DEADLINE, caller.patience());
        }

        @Override
        public void onTimer(Object key) {
            if (key.equals(DEADLINE)) fail(new RpcFailure(Refusal.DEADLINE_EXCEEDED));
            else if (member.status().hasLeader()) checksWithoutLeader = 0;
            else if (++checksWithoutLeader >= CHECKS_WITHOUT_LEADER) fail(new RpcFailure(Refusal.NO_LEADER));
        }

        private void fail(RpcFailure failure) {
            status = failure.status();
            failStage(failure);
        }

        @Override
        public void postStop() {
            counters.handled(status.code(), mark);
            if (audited != null) audited.ended(status);
        }
    }
}
