package io.actd.grpc.gateway;

import io.actd.grpc.limit.RequestBuffer;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.requests.FlowStage;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.util.ByteString;

/**
 * Splits a body into JSON objects, without validating them. Between objects it skips white space, commas and square
 * brackets. Any other byte there completes the stream (spec wire.md §8.3).
 *
 * <p>It visits each byte once. Pekko's {@code JsonFraming} copies an incomplete object for each further chunk, and the
 * client chooses how small those are.
 */
final class JsonSplitter extends FlowStage<ByteString, ByteString> {
    private static final String SEPARATORS = " \t\r\n,[]";

    private final int maxBytes;
    private final GrpcStatus tooLarge;
    private final MemoryBudgets.Share memory;

    /**
     * Creates the stage for one body. It fails with an {@link RpcException}: with {@code tooLarge} for an object of
     * more than {@code maxBytes}, and with {@code TOO_MANY_REQUESTS} if the memory has no room for the bytes that it
     * holds.
     */
    JsonSplitter(int maxBytes, GrpcStatus tooLarge, MemoryBudgets.Share memory) {
        this.maxBytes = maxBytes;
        this.tooLarge = tooLarge;
        this.memory = memory;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends HandlerLogic {
        /** The part of the current object that has been visited. */
        private final RequestBuffer object = new RequestBuffer(memory);

        private ByteString unvisited = ByteString.emptyByteString();
        private int chunkBytes;
        private int depth;
        private boolean inString;
        private boolean escaped;

        @Override
        public void onPush() {
            unvisited = grab(in).compact();
            chunkBytes = unvisited.length();
            advance();
        }

        @Override
        public void onPull() {
            advance();
        }

        @Override
        public void onUpstreamFinish() {
            if (isAvailable(out)) advance();
        }

        private void advance() {
            if (depth == 0 && !skipSeparators()) {
                completeStage();
                return;
            }
            boolean complete = visitObject();
            if (object.bytes().length() > maxBytes) {
                failStage(new RpcException(tooLarge));
                return;
            }
            var json = complete ? object.take(object.bytes().length()) : null;
            if (!object.tryReserve(unvisited.isEmpty() ? 0 : chunkBytes)) {
                failStage(new RpcException(EtcdError.TOO_MANY_REQUESTS));
            } else if (json != null) {
                push(out, json);
            } else if (isClosed(in)) {
                completeStage();
            } else {
                pull(in);
            }
        }

        /** Returns false if something other than an object follows. */
        private boolean skipSeparators() {
            int count = 0;
            while (count < unvisited.length() && SEPARATORS.indexOf(unvisited.apply(count)) >= 0) count++;
            unvisited = unvisited.drop(count);
            return unvisited.isEmpty() || unvisited.apply(0) == '{';
        }

        /** Moves the bytes that belong to the current object into it. Returns whether it is complete. */
        private boolean visitObject() {
            int count = 0;
            boolean complete = false;
            while (count < unvisited.length() && !complete) {
                visit(unvisited.apply(count++));
                complete = depth == 0;
            }
            // A copy, because a part must not keep its whole chunk alive.
            if (count > 0) object.add(unvisited.take(count).compact());
            unvisited = unvisited.drop(count);
            return complete;
        }

        private void visit(byte next) {
            if (escaped) escaped = false;
            else if (next == '"') inString = !inString;
            else if (inString) escaped = next == '\\';
            else if (next == '{') depth++;
            else if (next == '}') depth--;
        }

        @Override
        public void postStop() {
            object.clear();
        }
    }
}
