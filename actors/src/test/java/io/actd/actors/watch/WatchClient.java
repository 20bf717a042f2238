package io.actd.actors.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.dispatch.EventLoop;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchProgressRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/** The client of one Watch RPC. It may stop reading for a while. */
final class WatchClient implements WatchResponseSink {
    final BlockingQueue<WatchResponse> inbox = new LinkedBlockingQueue<>();
    final BlockingQueue<EtcdError> failures = new LinkedBlockingQueue<>();
    final AtomicInteger accepted = new AtomicInteger();
    /** Responses that were read from the store when they were sent. */
    final AtomicInteger stored = new AtomicInteger();

    final AtomicInteger permissionChecks = new AtomicInteger();

    /** The events of the last response that was in memory. */
    volatile SharedEvents lastEvents = SharedEvents.NONE;

    private volatile @Nullable ActorRef<WatchStream.Command> stream;
    private volatile ByteString revoked = ByteString.EMPTY;
    private boolean reading = true;
    private @Nullable List<WatchResponse> unread;
    private final String name;
    private final EventLoop eventLoop = new EventLoop(Runnable::run, () -> true);

    WatchClient(String name) {
        this.name = name;
    }

    @Override
    public EventLoop eventLoop() {
        return eventLoop;
    }

    @Override
    public Object client() {
        return name;
    }

    @Override
    public synchronized void send(List<OutgoingResponse> responses) {
        if (unread != null) throw new AssertionError("a second batch before Delivered");
        unread = responses.stream().map(this::readAll).toList();
        if (reading) read();
        notifyAll();
    }

    private WatchResponse readAll(OutgoingResponse response) {
        var whole = response.readAll();
        assertEquals(whole.getSerializedSize(), response.sizeBytes());
        if (response instanceof OutgoingResponse.InMemory inMemory) lastEvents = inMemory.events();
        else stored.incrementAndGet();
        return whole;
    }

    @Override
    public void fail(EtcdError error) {
        failures.add(error);
    }

    @Override
    public Object authVersion() {
        return revoked;
    }

    @Override
    public boolean isStillPermitted(KeyRange range) {
        permissionChecks.incrementAndGet();
        return !range.key().equals(revoked);
    }

    /** Takes the permission for the watches that begin at this key. */
    void revoke(String key) {
        revoked = WatchFixture.bytes(key);
    }

    /** Waits until a batch has been sent that this client does not read. */
    synchronized void awaitUnread() throws InterruptedException {
        while (unread == null) wait();
    }

    void attach(ActorRef<WatchStream.Command> opened) {
        stream = opened;
    }

    void tell(WatchStream.Command command) {
        Objects.requireNonNull(stream, "not open yet").tell(command);
    }

    synchronized void stopReading() {
        reading = false;
    }

    synchronized void startReading() {
        reading = true;
        if (unread != null) read();
    }

    /** Takes one batch and stops again. */
    synchronized void readOnce() {
        if (unread != null) read();
    }

    private void read() {
        inbox.addAll(Objects.requireNonNull(unread));
        unread = null;
        tell(new WatchStream.Delivered());
    }

    void request(WatchRequest.Builder request) {
        tell(new WatchStream.Request(request.build(), accepted::incrementAndGet));
    }

    static WatchCreateRequest.Builder watch(String key) {
        return WatchCreateRequest.newBuilder().setKey(WatchFixture.bytes(key));
    }

    static WatchCreateRequest.Builder watch(String key, String end) {
        return watch(key).setRangeEnd(WatchFixture.bytes(end));
    }

    void create(WatchCreateRequest.Builder create) {
        request(WatchRequest.newBuilder().setCreateRequest(create));
    }

    /** Creates a watch and returns its created response. */
    WatchResponse created(WatchCreateRequest.Builder create) {
        create(create);
        var response = next();
        assertTrue(response.getCreated(), () -> "expected a created response: " + response);
        assertFalse(response.getCanceled(), () -> "rejected: " + response);
        return response;
    }

    void cancel(long id) {
        request(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id)));
    }

    void requestProgress() {
        request(WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()));
    }

    void close() {
        tell(new WatchStream.Closed());
    }

    WatchResponse next() {
        try {
            var response = inbox.poll(60, TimeUnit.SECONDS);
            if (response == null) throw new AssertionError("no response");
            return response;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Checks that the next response has exactly these events, written as {@code PUT key@revision} or {@code DELETE
     * key@revision}.
     */
    WatchResponse expect(long id, String... events) {
        var response = next();
        assertEquals(id, response.getWatchId(), response::toString);
        assertEquals(List.of(events), texts(response));
        return response;
    }

    /**
     * Checks that nothing more was sent, using a request whose response would follow any other. The stream must not be
     * full.
     */
    void expectNothing() {
        create(watch("x").setStartRevision(-1));
        var response = next();
        assertEquals(WatchSpec.NO_ID, response.getWatchId(), () -> "expected nothing: " + response);
        assertTrue(response.getCreated() && response.getCanceled(), () -> "expected nothing: " + response);
    }

    /** Reads responses until one has an event of that revision. Returns all events so far, in order of arrival. */
    List<Event> eventsUpTo(long revision) {
        var events = new ArrayList<Event>();
        while (events.isEmpty() || events.getLast().getKv().getModRevision() < revision) {
            events.addAll(next().getEventsList());
        }
        return events;
    }

    static List<String> texts(WatchResponse response) {
        return response.getEventsList().stream().map(WatchClient::text).toList();
    }

    static String text(Event event) {
        return event.getType() + " " + event.getKv().getKey().toStringUtf8() + "@"
                + event.getKv().getModRevision();
    }
}
