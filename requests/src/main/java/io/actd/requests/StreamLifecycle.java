package io.actd.requests;

import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStageLogic;

/** The last stage of every response stream. It ends the call with the stream, and fails the stream with the call. */
final class StreamLifecycle extends FlowStage<ResponseBody, ResponseBody> {
    private final Call call;

    StreamLifecycle(Call call) {
        this.call = call;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends HandlerLogic {
        @Override
        public void onPush() {
            var response = grab(in);
            try {
                call.beforeSending(response);
            } catch (RpcException e) {
                onUpstreamFailure(e);
                return;
            }
            push(out, response);
        }

        @Override
        public void onPull() {
            pull(in);
        }

        @Override
        public void onUpstreamFinish() {
            call.end(GrpcStatus.OK, null);
            completeStage();
        }

        @Override
        public void onUpstreamFailure(Throwable failure) {
            var error = RpcException.of(failure);
            call.fail(error);
            failStage(error);
        }

        @Override
        public void preStart() {
            AsyncCallback<Throwable> fail = createAsyncCallback(this::failStage);
            call.onFailure(fail::invoke);
            call.processor().failAtDeadline(call);

            if (call.isLongLived()) call.processor().endWithService(call);
        }

        @Override
        public void postStop() {
            call.fail(new RpcException(GrpcStatus.CONTEXT_CANCELED));
        }
    }
}
