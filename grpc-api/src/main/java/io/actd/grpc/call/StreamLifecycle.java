package io.actd.grpc.call;

import io.actd.actors.api.ReadApi;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.EtcdError;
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
 * The last stage of every response stream. It records metrics for the responses and the final status. It fails the call
 * when its deadline expires, when the store is corrupt, or when the client requires a leader and three consecutive
 * checks found none (spec W-29).
 */
final class StreamLifecycle extends GraphStage<FlowShape<StreamMessage, StreamMessage>> {
    static final int CHECKS_WITHOUT_LEADER = 3;
    private static final String LEADER = "leader";
    private static final String DEADLINE = "deadline";

    private final Inlet<StreamMessage> in = Inlet.create("StreamLifecycle.in");
    private final Outlet<StreamMessage> out = Outlet.create("StreamLifecycle.out");
    private final FlowShape<StreamMessage, StreamMessage> shape = FlowShape.of(in, out);
    private final ApiMetrics.Rpc counters;
    private final long startNanos;
    private final Caller caller;
    private final Duration leaderCheckInterval;
    private final ReadApi member;
    private final @Nullable AuditedStream audited;

    /**
     * @param leaderCheckInterval how often to check for a leader, if the caller requires one
     * @param audited null if the audit log is disabled
     */
    StreamLifecycle(
            ApiMetrics.Rpc counters,
            long startNanos,
            Caller caller,
            Duration leaderCheckInterval,
            ReadApi member,
            @Nullable AuditedStream audited) {
        this.audited = audited;
        this.counters = counters;
        this.startNanos = startNanos;
        this.caller = caller;
        this.leaderCheckInterval = leaderCheckInterval;
        this.member = member;
    }

    @Override
    public FlowShape<StreamMessage, StreamMessage> shape() {
        return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends TimerGraphStageLogic {
        private int checksWithoutLeader;
        private GrpcStatus status = GrpcStatus.CONTEXT_CANCELED; // unless the stream completes or fails

        Logic() {
            super(shape);
            var handler = new AbstractInOutHandler() {
                @Override
                public void onPush() {
                    var response = grab(in);
                    if (member.state().isCorrupt()) {
                        fail(new RpcException(EtcdError.STORE_CORRUPT));
                        return;
                    }
                    counters.recordSent(response.sizeBytes());
                    if (audited != null && response instanceof StreamMessage.Whole whole)
                        audited.onResponse(whole.message());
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
                    fail(RpcException.of(failure));
                }
            };
            setHandler(in, handler);
            setHandler(out, handler);
        }

        @Override
        public void preStart() {
            if (caller.requireLeader()) scheduleAtFixedRate(LEADER, leaderCheckInterval, leaderCheckInterval);
            if (caller.deadlineNanos() != 0) scheduleOnce(DEADLINE, caller.remainingTime());
        }

        @Override
        public void onTimer(Object key) {
            if (key.equals(DEADLINE)) fail(new RpcException(EtcdError.DEADLINE_EXCEEDED));
            else if (member.status().hasLeader()) checksWithoutLeader = 0;
            else if (++checksWithoutLeader >= CHECKS_WITHOUT_LEADER) fail(new RpcException(EtcdError.NO_LEADER));
        }

        private void fail(RpcException failure) {
            status = failure.status();
            failStage(failure);
        }

        @Override
        public void postStop() {
            counters.recordHandled(status.code(), startNanos);
            if (audited != null) audited.onClose(status);
        }
    }
}
