package io.actd.peer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.pekko.remote.artery.EnvelopeBuffer;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.scaladsl.Framing;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.stream.stage.InHandler;
import org.apache.pekko.stream.stage.OutHandler;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the bytes of a connection to the peer port into Artery's frames, with bounded memory. A connection begins with a greeting of
 * four bytes and the number of its channel. Each frame begins with its length in four bytes, the least significant first.
 *
 * <p>A connection is ended if its greeting is wrong, or if a frame is longer than members send them. If too many connections have
 * sent no frame yet, or are in the middle of a long frame, the one that has kept the member waiting longest is ended.
 */
public class BoundedFraming extends GraphStage<FlowShape<ByteString, EnvelopeBuffer>> {
    static final int MOST_SILENT_CONNECTIONS = 128;
    /** Another member is in the middle of at most two long frames. */
    static final int MOST_LONG_FRAMES = 24;

    private static final int SHORT_FRAME_BYTES = 16 << 10;
    private static final int GREETING_BYTES = 4;

    private final Inlet<ByteString> in = Inlet.create("BoundedFraming.in");
    private final Outlet<EnvelopeBuffer> out = Outlet.create("BoundedFraming.out");
    private final FlowShape<ByteString, EnvelopeBuffer> shape = FlowShape.of(in, out);
    private final Predicate<ByteString> isGreeting;

    // Artery runs the same stage for all connections of a port.
    private final AtomicLong refused = new AtomicLong();
    private final Crowd<AsyncCallback<Exception>> silent =
            new Crowd<>(MOST_SILENT_CONNECTIONS, "too many connections are silent", BoundedFraming::end);
    private final Crowd<AsyncCallback<Exception>> longFrames =
            new Crowd<>(MOST_LONG_FRAMES, "too many frames are incomplete", BoundedFraming::end);

    protected BoundedFraming(Predicate<ByteString> isGreeting) {
        this.isGreeting = isGreeting;
    }

    private static void end(AsyncCallback<Exception> connection) {
        connection.invoke(new Framing.FramingException("too many connections"));
    }

    @Override
    public FlowShape<ByteString, EnvelopeBuffer> shape() {
        return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends GraphStageLogic implements InHandler, OutHandler {
        private static final int UNKNOWN = -1;

        private final AsyncCallback<Exception> end = createAsyncCallback(this::failStage);
        private ByteString unread = ByteString.emptyByteString();
        private int mostFrameBytes;
        private int channel = UNKNOWN;
        /** The frame that is being filled. */
        private @Nullable ByteBuffer frame;

        private boolean awaited = true;

        Logic() {
            super(shape);
            setHandler(in, this);
            setHandler(out, this);
        }

        @Override
        public void preStart() {
            var artery = materializer().system().settings().config().getConfig("pekko.remote.artery.advanced");
            mostFrameBytes =
                    (int) Math.max(artery.getBytes("maximum-frame-size"), artery.getBytes("maximum-large-frame-size"));
            silent.add(end);
        }

        @Override
        public void onPush() {
            unread = unread.concat(grab(in));
            onPull();
        }

        @Override
        public void onUpstreamFinish() {
            if (isAvailable(out)) onPull();
        }

        @Override
        public void onPull() {
            if (channel == UNKNOWN && unread.length() > GREETING_BYTES) readGreeting();
            if (channel != UNKNOWN && frame == null && unread.length() >= Integer.BYTES) beginFrame();
            if (frame != null) unread = unread.drop(unread.copyToBuffer(frame));
            if (frame != null && !frame.hasRemaining()) deliver(frame);
            else if (isClosed(in) || isClosed(out)) completeStage();
            else pull(in);
        }

        private void readGreeting() {
            if (isGreeting.test(unread.take(GREETING_BYTES))) channel = unread.apply(GREETING_BYTES) & 0xff;
            else refuse("it is not from a member of actd");
            unread = unread.drop(GREETING_BYTES + 1);
        }

        private void beginFrame() {
            int length = unread.iterator().getInt(ByteOrder.LITTLE_ENDIAN);
            unread = unread.drop(Integer.BYTES);
            if (length <= 0 || length > mostFrameBytes) {
                refuse("a frame has a wrong length");
                return;
            }
            frame = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
            if (length > Math.max(SHORT_FRAME_BYTES, unread.length())) {
                awaited = true;
                longFrames.add(end);
            }
        }

        private void deliver(ByteBuffer complete) {
            var envelope = new EnvelopeBuffer(complete.flip());
            envelope.setStreamId(channel);
            frame = null;
            release();
            push(out, envelope);
        }

        private void release() {
            if (!awaited) return;
            awaited = false;
            silent.remove(end);
            longFrames.remove(end);
        }

        private void refuse(String why) {
            Crowd.complain(refused, why);
            failStage(new Framing.FramingException(why));
        }

        @Override
        public void postStop() {
            release();
        }
    }
}
