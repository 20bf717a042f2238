package io.actd.api.http2;

import io.actd.api.call.Pending;
import io.actd.api.rpc.Answers;
import org.apache.pekko.http.scaladsl.model.ContentTypes;
import org.apache.pekko.http.scaladsl.model.DateTime;
import org.apache.pekko.http.scaladsl.model.HttpRequest;
import org.apache.pekko.http.scaladsl.model.HttpResponse;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/** One stream of HTTP/2: a request and its response (RFC 9113 §5.1, §8.1). */
final class Exchange {
    private final int id;
    private final Exchanges all;
    private final RequestHead head;
    private final RequestBody request;
    /** Null unless the handler works on the request. */
    private @Nullable Pending<?> pending;

    /** Null before the response has begun and after it has ended. */
    private @Nullable ResponseBody response;

    /** Bytes that the client is ready to take on this stream. */
    private long window;
    /** Memory taken for the part of the response that waits. */
    private int heldBytes;
    /** Whether that part has waited since the last {@link #countIfStalled}. */
    private boolean stalled;

    private boolean begun;
    private boolean answered;
    private boolean closed;

    /** The memory for the head is taken already. */
    Exchange(int id, Exchanges all, RequestHead head, int window) {
        this.id = id;
        this.all = all;
        this.head = head;
        this.window = window;
        this.request = new RequestBody(this, all);
    }

    int id() {
        return id;
    }

    boolean isRequestComplete() {
        return request.isComplete();
    }

    /** As {@link RequestBody#endsWithinShortMessage}. */
    boolean awaitsRestOfMessage() {
        return request.endsWithinShortMessage();
    }

    boolean isClosed() {
        return closed;
    }

    /**
     * Takes the next part of the request's body.
     *
     * @param windowBytes the length of the frame, padding included
     * @return true for the first part
     */
    boolean receive(ByteString bytes, int windowBytes, boolean last) {
        request.add(bytes, windowBytes, last);
        closeIfDone();
        boolean first = !begun;
        begun = true;
        return first;
    }

    /** @param blank as in {@link RequestHead#request} */
    HttpRequest request(HttpRequest blank) throws RefusedHead {
        try {
            return head.request(blank, request::entity);
        } catch (RefusedHead refused) {
            request.discard();
            throw refused;
        }
    }

    void await(Pending<?> answer) {
        pending = answer;
    }

    void respond(HttpResponse answer) {
        pending = null;
        boolean empty = head.wantsNoBody() || answer.entity().isKnownEmpty();
        if (!closed && !all.hasMemoryForHeaders()) reset(ErrorCode.INTERNAL_ERROR);
        if (closed || empty) all.cancel(answer);
        if (closed) return;
        writeHeaders(answer, empty);
        if (empty) {
            answered = true;
            closeIfDone();
            return;
        }
        response = new ResponseBody(this, all, answer);
        send();
        if (response != null && response.isHeld()) all.watchForStalls();
        else countWaiting();
    }

    private void countWaiting() {
        if (response == null || response.unsentBytes() == 0) return;
        response.release();
        if (all.tryTake(response.partBytes())) heldBytes = response.partBytes();
        else reset(ErrorCode.INTERNAL_ERROR); // this code leaves open whether the request was carried out
    }

    /** The sender of a streamed or large response counts its parts, but not for ever. A part that waits for long is counted here. */
    void countIfStalled() {
        if (response == null || response.unsentBytes() == 0 || heldBytes > 0) return;
        if (stalled) countWaiting();
        else all.watchForStalls();
        stalled = true;
    }

    private void writeHeaders(HttpResponse answer, boolean endsStream) {
        var writer = all.writer();
        var entity = answer.entity();
        int status = answer.status().intValue();
        writer.field(":status", status == 200 ? "200" : Integer.toString(status));
        if (entity.contentType() == Answers.GRPC) {
            writer.field("content-type", "application/grpc");
        } else {
            if (!entity.contentType().equals(ContentTypes.NoContentType()))
                writer.field("content-type", entity.contentType().value());
            entity.getContentLengthOption().ifPresent(length -> writer.field("content-length", Long.toString(length)));
            writer.field("date", DateTime.now().toRfc1123DateTimeString());
        }
        for (var header : answer.getHeaders()) {
            if (header.renderInResponses() && header.isNot("connection"))
                writer.field(header.lowercaseName(), header.value());
        }
        writer.headers(id, endsStream);
    }

    /** Writes at most one frame of data, so that the streams of a connection take turns. */
    void send() {
        var body = response;
        if (body == null) return;
        int bytes = all.claim(Math.clamp(window, 0, body.unsentBytes()));
        if (bytes > 0) body.write(bytes);
        window -= bytes;
        if (body.unsentBytes() > 0) {
            if (window > 0) all.awaitTurn(this);
            return;
        }
        all.free(heldBytes);
        heldBytes = 0;
        stalled = false;
        if (!all.hasMemoryForHeaders()) {
            reset(ErrorCode.INTERNAL_ERROR);
        } else if (body.continueOrEnd()) {
            response = null;
            answered = true;
            closeIfDone();
        }
    }

    /** The client changes how many bytes it is ready to take (RFC 9113 §6.9). */
    void widen(int bytes) {
        window += bytes;
        if (window > Integer.MAX_VALUE) reset(ErrorCode.FLOW_CONTROL_ERROR);
        else if (response != null) all.awaitTurn(this);
    }

    void closeIfDone() {
        if (!answered || closed) return;
        if (request.isComplete()) close();
        else if (request.isUnwanted()) reset(ErrorCode.NO_ERROR); // asks the client to stop sending
    }

    void reset(ErrorCode code) {
        all.writer().reset(id, code);
        close();
    }

    void close() {
        if (closed) return;
        closed = true;
        request.discard();
        if (response != null) response.cancel();
        response = null;
        all.free((long) head.bytes() + heldBytes);
        all.remove(this);
        if (pending != null) pending.abandon();
    }
}
