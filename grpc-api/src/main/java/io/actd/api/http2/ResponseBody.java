package io.actd.api.http2;

import io.actd.api.call.WaitingAnswer;
import java.util.Objects;
import org.apache.pekko.http.scaladsl.model.AttributeKeys;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.http.scaladsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.Trailer;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.stage.AbstractInHandler;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Tuple2;
import scala.collection.immutable.Seq;

/**
 * The body and the trailers of one response on their way to the client. A streamed body is asked for its next part when the
 * previous part is written, so a client that does not read slows down the source.
 */
final class ResponseBody extends AbstractInHandler {
    private static final Logger log = LoggerFactory.getLogger(ResponseBody.class);

    private final Exchange exchange;
    private final Exchanges all;
    /** Null unless the body is a whole {@link WaitingAnswer}. */
    private final @Nullable Runnable release;

    private ByteString unsent = ByteString.emptyByteString();
    private int partBytes;
    private Seq<Tuple2<String, String>> trailers;
    /** Null if the whole body was there from the start. */
    private GraphStageLogic.@Nullable SubSinkInlet<Object> source;

    ResponseBody(Exchange exchange, Exchanges all, HttpResponse response) {
        this.exchange = exchange;
        this.all = all;
        this.release = response.getAttribute(WaitingAnswer.RELEASE).orElse(null);
        var trailer = response.attributes().get(AttributeKeys.trailer());
        this.trailers = trailer.isEmpty() ? Trailer.apply().headers() : ((Trailer) trailer.get()).headers();
        if (response.entity() instanceof HttpEntity.Strict strict) {
            unsent = strict.data();
            partBytes = unsent.length();
            return;
        }
        Source<?, ?> parts = response.entity() instanceof HttpEntity.Chunked chunked
                ? chunked.getChunks()
                : response.entity().getDataBytes();
        source = all.stage().new SubSinkInlet<>("response-body");
        source.setHandler(this);
        source.pull();
        parts.<Object>map(part -> part).runWith(source.sink(), all.materializer());
    }

    /** The length of the part that is being sent. */
    int partBytes() {
        return partBytes;
    }

    /** Whether its sender has taken memory for the whole body. */
    boolean isHeld() {
        return release != null;
    }

    /** Frees that memory. */
    void release() {
        if (release != null) release.run();
    }

    int unsentBytes() {
        return unsent.length();
    }

    /** Writes one frame with this many of the unsent bytes. */
    void write(int bytes) {
        all.writer().frame(Frame.DATA, 0, exchange.id(), unsent.take(bytes));
        unsent = unsent.drop(bytes);
    }

    /** Once no bytes are unsent: asks for the next part, or ends the response. True if it has ended. */
    boolean continueOrEnd() {
        if (source != null && !source.isClosed()) {
            if (!source.hasBeenPulled()) source.pull();
            return false;
        }
        release();
        var writer = all.writer();
        for (int i = 0; i < trailers.length(); i++)
            writer.field(trailers.apply(i)._1(), trailers.apply(i)._2());
        if (trailers.isEmpty()) writer.frame(Frame.DATA, Frame.END_STREAM, exchange.id(), unsent);
        else writer.headers(exchange.id(), true);
        return true;
    }

    @Override
    public void onPush() {
        switch (Objects.requireNonNull(source).grab()) {
            case HttpEntity.LastChunk last ->
                trailers = Trailer.apply(last.trailer()).headers();
            case HttpEntity.Chunk chunk -> unsent = chunk.data();
            case Object bytes -> unsent = (ByteString) bytes;
        }
        partBytes = unsent.length();
        exchange.send();
        all.flush();
        if (!unsent.isEmpty()) all.watchForStalls();
    }

    @Override
    public void onUpstreamFinish() {
        exchange.send();
        all.flush();
    }

    @Override
    public void onUpstreamFailure(Throwable failure) {
        log.atWarn().addKeyValue("error", failure.toString()).log("a response was cut off");
        exchange.reset(ErrorCode.INTERNAL_ERROR);
        all.flush();
    }

    void cancel() {
        release();
        if (source != null && !source.isClosed()) source.cancel();
    }
}
