package io.actd.actors.watch;

import io.actd.actors.api.MemberMetrics;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.ReadCompactedException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.mvcc.Event;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/**
 * One Watch RPC: its watches, their live events, their catch-up from history, and their progress notifications. Each
 * watch gets its events in order, exactly once and without gaps, until it is canceled or its next revision is
 * compacted.
 *
 * <p>Senders: the API layer sends {@link Request}, {@link Delivered} and {@link Closed}. The hub, which is the parent,
 * sends live events.
 *
 * <p>Bounds: the responses that wait for the sink. At that limit no request is handled (their sender bounds them) and
 * no history is read. A watch with a live event to send then becomes unsynced: it leaves the hub and reads history
 * later (spec W-32). The same happens if too many live events are buffered for watches that still read history. One
 * page of history is read at a time, for all watches that lag by about the same amount.
 *
 * <p>A revision that is too large to keep in memory, or needs fragments, is streamed from the store, for one watch
 * at a time ({@link RevisionFragmenter}). That watch is unsynced meanwhile, and all other responses wait.
 *
 * <p>The actor never reads the disk. While previous key-values of a live event are read for it, it stashes the messages that
 * could overtake that event. Their senders bound them.
 *
 * <p>Failures: the stream stops and the hub fails its RPC. If the store loses a partly sent revision, the stream fails
 * the RPC itself.
 */
public final class WatchStream extends AbstractMatchingBehavior<WatchStream.Command> {
    /** Messages to a stream. */
    public sealed interface Command {}

    /**
     * A client request. The sender bounds the number of requests that are not yet accepted.
     *
     * @param overLimit true for a create request that exceeded the sender's memory budget; it is always rejected
     * @param accepted run on the stream's thread once the request is handled
     */
    public record Request(WatchRequest request, boolean overLimit, Runnable accepted) implements Command {
        /** Creates a request that is within the memory budget. */
        public Request(WatchRequest request, Runnable accepted) {
            this(request, false, accepted);
        }
    }

    /** The sink has delivered the last batch, so the next may be sent. */
    public enum Delivered implements Command {
        INSTANCE
    }

    /** The RPC is over: the client canceled it, or its connection closed. */
    public enum Closed implements Command {
        INSTANCE
    }

    /** From the hub: this registration gets all events after this revision. */
    record Joined(long number, long publishedRevision) implements Command {}

    /** From the hub: live events, to be acknowledged with {@link WatchHub.Handled}. */
    record Live(List<Delivery> deliveries, long bytes) implements Command {}

    /**
     * The events of one revision for one registration.
     *
     * @param withPrevKv the events with their previous key-values, once a stream has read them; shared by all watches of the range
     */
    record Delivery(
            long number,
            long revision,
            List<Event> events,
            long bytes,
            AtomicReference<@Nullable List<Event>> withPrevKv) {}

    /** From the hub: all registrations of this stream were dropped. Nothing was sent from this revision on. */
    record Lagging(long fromRevision) implements Command {}

    /** From the hub: all events up to this revision were sent for this stream's registrations. */
    record PublishedUpTo(long revision, boolean manual) implements Command {}

    private record Scanned(
            HistoryScan.@Nullable Result result, @Nullable Throwable failure) implements Command {}

    private record Measured(
            @Nullable DeferredWatchResponse response,
            @Nullable Throwable failure) implements Command {}

    /** The events of a delivery with their previous key-values, which were not cached. */
    private record Loaded(
            Watcher watch,
            long revision,
            @Nullable List<Event> events,
            @Nullable Throwable failure) implements Command {}

    /** The large revision that is being sent. */
    private static final class Transfer {
        final Watcher watch;
        final RevisionFragmenter revision;
        boolean measuring;
        boolean started;

        Transfer(Watcher watch, RevisionFragmenter revision) {
            this.watch = watch;
            this.revision = revision;
        }
    }

    /** The timer (spec W-21). */
    enum ProgressTick implements Command {
        INSTANCE
    }

    /** A delivery is accounted without previous key-values, so it retains them only if they are of a similar size. */
    private static final int MAX_SHARED_GROWTH = 3;

    private final WatchSource source;
    private final WatchSettings settings;
    private final MemberMetrics metrics;
    private final ActorRef<WatchHub.Command> hub;
    private final ActorRef<Command> self;
    private final WatchResponseSink sink;
    private final ResponseQueue outgoing;

    private final Map<Long, Watcher> watches = new LinkedHashMap<>();
    /** The watches registered at the hub, by registration number. */
    private final Map<Long, Watcher> joined = new HashMap<>();
    /** The watches that have history to read. */
    private final UnsyncedWatchers unsynced;

    private final LiveEventBuffer liveBuffer;
    private final ProgressNotifier progress;
    private @Nullable Transfer transfer;
    private @Nullable Future<?> historyRead;

    /** Deliveries to handle before any other message. */
    private final Deque<Iterator<Delivery>> undelivered = new ArrayDeque<>(1);

    private final Deque<Command> stash = new ArrayDeque<>(0);
    /** The message to acknowledge when {@link #undelivered} is empty. */
    private @Nullable Live unacknowledged;
    /** The memory for the {@link Loaded} that the stream waits for; 0 if there is none. */
    private long loadingBytes;

    private final Deque<Request> requests = new ArrayDeque<>();
    /**
     * The request that waits for the hub. Later ones queue behind it, so that responses keep their order (spec W-2).
     */
    private @Nullable Request current;

    /** [volatile] Monotonic: a server-assigned ID is never reused (spec W-4). */
    private long nextId;

    private long nextRegistration;
    private int reportedWatches;
    private int reportedSlow;

    static Behavior<Command> create(
            WatchSource source,
            WatchSettings settings,
            MemberMetrics metrics,
            Duration progressInterval,
            WatchResponseSink sink,
            ActorRef<WatchHub.Command> hub) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            // Fixed delay: after a process pause one notification is enough.
            timers.startTimerWithFixedDelay(ProgressTick.INSTANCE, progressInterval);
            return new WatchStream(context, source, settings, metrics, sink, hub);
        }));
    }

    private WatchStream(
            ActorContext<Command> context,
            WatchSource source,
            WatchSettings settings,
            MemberMetrics metrics,
            WatchResponseSink sink,
            ActorRef<WatchHub.Command> hub) {
        super(context);
        this.source = source;
        this.settings = settings;
        this.metrics = metrics;
        this.hub = hub;
        this.self = context.getSelf();
        this.sink = sink;
        this.outgoing = new ResponseQueue(sink, settings);
        this.unsynced = new UnsyncedWatchers(settings);
        this.liveBuffer = new LiveEventBuffer(settings);
        this.progress = new ProgressNotifier(
                watches.values(), source, outgoing, manual -> hub.tell(new WatchHub.GetPublished(self, manual)));
    }

    @Override
    public Behavior<Command> onMessage(Command message) {
        if (loadingBytes > 0
                && !(message instanceof Loaded || message instanceof Delivered || message instanceof Closed)) {
            stash.add(message);
            return this;
        }
        for (var next = message; next != null; next = loadingBytes > 0 ? null : stash.poll()) {
            if (!handle(next)) return Behaviors.stopped();
        }
        return this;
    }

    /** Returns false if the stream has ended. */
    private boolean handle(Command message) {
        switch (message) {
            case Request request -> requests.add(request);
            case Delivered delivered -> outgoing.onDelivered();
            case Closed closed -> {
                return false;
            }
            case Joined callback -> onJoined(callback);
            case Live live -> onLive(live);
            case Lagging lagging -> onLagging(lagging.fromRevision());
            case PublishedUpTo published -> onPublishedUpTo(published);
            case Loaded loaded -> onLoaded(loaded);
            case Scanned scanned -> onScanned(scanned);
            case Measured measured -> {
                if (!onMeasured(Objects.requireNonNull(transfer), measured)) return false;
            }
            case ProgressTick tick -> progress.tick();
        }
        makeProgress();
        return true;
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (!(signal instanceof PostStop)) return Behaviors.unhandled();
        outgoing.close();
        liveBuffer.close();
        settings.budget().release(loadingBytes);
        if (historyRead != null) historyRead.cancel(false);
        unsynced.releasePage();
        if (transfer != null) transfer.revision.close();
        return this;
    }

    /** Does all work that is now possible: the last message may have freed capacity or added work. */
    private void makeProgress() {
        deliverPending();
        outgoing.flush();
        if (loadingBytes > 0) return;
        sendLargeRevision();
        while (current == null && !requests.isEmpty() && outgoing.hasCapacity()) onRequest(requests.remove());
        readHistory();
        outgoing.flush();
        reportCounts();
    }

    // ---- client requests

    private void onRequest(Request request) {
        current = request;
        if (request.overLimit()) {
            reject(new RequestException(EtcdError.TOO_MANY_WATCHES));
            return;
        }
        switch (request.request().getRequestUnionCase()) {
            case CREATE_REQUEST -> onCreate(request.request().getCreateRequest());
            case CANCEL_REQUEST -> onCancel(request.request().getCancelRequest());
            case PROGRESS_REQUEST -> {
                if (!progress.onRequest()) requestDone();
            }
            case REQUESTUNION_NOT_SET -> requestDone(); // spec W-10
        }
    }

    private void requestDone() {
        var done = current;
        current = null;
        if (done != null) done.accepted().run();
    }

    private void onCreate(WatchCreateRequest create) {
        var invalid = WatchSpec.validate(create, sink::authorize, watches::containsKey);
        var error = invalid == null ? sink.admit(watches.size() + 1) : new RequestException(invalid);
        int keyBytes = create.getKey().size() + create.getRangeEnd().size();
        if (error != null) {
            sink.onReleased(keyBytes);
            reject(error);
            return;
        }
        long id = create.getWatchId() == 0 ? unusedId() : create.getWatchId();
        var watch = new Watcher(WatchSpec.of(create, id), keyBytes);
        watches.put(id, watch);
        join(watch);
    }

    private void reject(RequestException error) {
        outgoing.add(WatchResponses.rejected(source.headers().at(storeRevision()), error));
        requestDone();
    }

    /** Spec W-4. */
    private long unusedId() {
        while (watches.containsKey(nextId)) nextId++;
        return nextId++;
    }

    private void onCancel(WatchCancelRequest cancel) {
        var watch = watches.get(cancel.getWatchId());
        // Unknown IDs get no response (spec W-27), so neither does a cancel after a compaction canceled the watch
        // (W-26).
        if (watch != null) {
            outgoing.add(WatchResponses.canceled(cancelHeader(watch), watch.spec.id()));
            cancel(watch);
        }
        requestDone();
    }

    // ---- the live path

    private void join(Watcher watch) {
        watch.state = Watcher.State.JOINING;
        watch.registration = ++nextRegistration;
        joined.put(watch.registration, watch);
        hub.tell(new WatchHub.Join(self, watch.registration, watch.spec.range()));
    }

    private void leave(Watcher watch) {
        if (joined.remove(watch.registration, watch)) hub.tell(new WatchHub.Leave(self, watch.registration));
    }

    private void onJoined(Joined callback) {
        var watch = joined.get(callback.number());
        if (watch == null) return; // canceled since it joined
        long published = callback.publishedRevision();
        if (!watch.announced) {
            watch.announced = true;
            if (watch.spec.startRevision() == 0) watch.next = published + 1; // spec W-5
            outgoing.add(WatchResponses.created(source.headers().at(published), watch.spec.id())); // spec W-6
            requestDone();
        }
        if (watch.next > published) {
            watch.state = Watcher.State.LIVE;
        } else if (published - watch.next < settings.page().revisions()) {
            watch.state = Watcher.State.HOLDING;
            watch.joinedAt = published;
            unsynced.add(watch);
        } else {
            fallBehind(watch, watch.next);
        }
    }

    private void onLive(Live live) {
        undelivered.add(live.deliveries().iterator());
        unacknowledged = live;
    }

    private void deliverPending() {
        while (loadingBytes == 0 && !undelivered.isEmpty()) {
            if (!undelivered.element().hasNext()) {
                undelivered.remove();
                continue;
            }
            var delivery = undelivered.element().next();
            var watch = joined.get(delivery.number());
            if (watch == null) continue; // canceled, or unsynced and will find this in history
            if (watch.state != Watcher.State.HOLDING) deliver(watch, delivery);
            else if (!liveBuffer.offer(watch, delivery)) fallBehind(watch, watch.next);
        }
        if (loadingBytes > 0 || unacknowledged == null) return;
        hub.tell(new WatchHub.Handled(self, unacknowledged));
        unacknowledged = null;
    }

    private void deliver(Watcher watch, Delivery delivery) {
        if (delivery.revision() < watch.next) return;
        if (!outgoing.hasCapacity()) {
            fallBehind(watch, delivery.revision());
            return;
        }
        boolean unfiltered = watch.spec.prevKv() && watch.spec.puts() && watch.spec.deletes();
        var events = unfiltered ? delivery.withPrevKv().get() : null;
        long heapBytes = events != null
                ? WatchSpec.heapBytes(events)
                : watch.spec.heapBytes(
                        delivery.events(), delivery.revision(), source.store().get());
        if (heapBytes > settings.responseShare(settings.response().inMemoryBytes(), watch.spec.fragment())) {
            enqueueLargeRevision(watch, delivery.revision());
            return;
        }
        watch.next = delivery.revision() + 1;
        boolean shareable = events == null && unfiltered && heapBytes <= MAX_SHARED_GROWTH * delivery.bytes();
        if (events == null)
            events = watch.spec.selectCached(
                    delivery.events(), delivery.revision(), source.store().get());
        if (events == null) {
            load(watch, delivery, heapBytes);
            return;
        }
        if (shareable) delivery.withPrevKv().set(events);
        send(watch, delivery.revision(), events);
    }

    private void load(Watcher watch, Delivery delivery, long heapBytes) {
        loadingBytes = heapBytes;
        settings.budget().acquire(heapBytes);
        var read = CompletableFuture.supplyAsync(
                () -> source.read(store -> watch.spec.select(delivery.events(), delivery.revision(), store)),
                source.blocking());
        getContext().pipeToSelf(read, (events, failure) -> new Loaded(watch, delivery.revision(), events, failure));
    }

    private void onLoaded(Loaded loaded) {
        settings.budget().release(loadingBytes);
        loadingBytes = 0;
        if (loaded.events() == null)
            throw new IllegalStateException("previous key-values could not be read", loaded.failure());
        send(loaded.watch(), loaded.revision(), loaded.events());
    }

    private void send(Watcher watch, long headerRevision, List<Event> events) {
        if (events.isEmpty()) return; // spec W-13
        watch.idle = false;
        var header = source.headers().at(headerRevision);
        outgoing.add(WatchResponses.events(header, watch.spec.id(), events));
        metrics.watchEventsSent(events.size());
    }

    /** Makes a watch unsynced; it has been sent everything below {@code from}. */
    private void fallBehind(Watcher watch, long from) {
        leave(watch);
        liveBuffer.drain(watch);
        watch.state = Watcher.State.LAGGING;
        watch.next = Math.max(watch.next, from);
        unsynced.add(watch);
    }

    private void onLagging(long from) {
        for (var watch : List.copyOf(joined.values())) {
            // The hub sent this before it handled the request of a watch that is still JOINING.
            if (watch.state == Watcher.State.JOINING) continue;
            joined.remove(watch.registration); // the hub has dropped it already
            fallBehind(watch, watch.state == Watcher.State.LIVE ? from : watch.next);
        }
    }

    // ---- catching up from history

    private void readHistory() {
        var page = unsynced.beginPage(outgoing.capacity());
        if (page == null) return;
        var read = CompletableFuture.supplyAsync(() -> source.read(page::run), source.blocking());
        historyRead = read;
        getContext().pipeToSelf(read, Scanned::new);
    }

    private void onScanned(Scanned scanned) {
        var readers = unsynced.endPage();
        var page = scanned.result();
        if (page == null) throw new IllegalStateException("history could not be read", scanned.failure());
        long compacted = source.store().get().compactedRevision();
        for (int i = 0; i < readers.size(); i++) {
            var watch = readers.get(i);
            if (!unsynced.contains(watch)) continue; // canceled during the read
            if (!page.selected().isEmpty())
                onHistory(watch, page.storeRevision(), page.selected().get(i));
            else if (watch.next < compacted) onCompacted(watch, compacted);
        }
    }

    private void onHistory(Watcher watch, long storeRevision, HistoryScan.Selected selected) {
        if (!selected.events().isEmpty() && !outgoing.hasCapacity()) return; // read again later
        send(watch, selected.headerRevision(storeRevision), selected.events());
        // If other watches filled the page, this one keeps its position in the queue.
        boolean served = selected.nextRevision() > watch.next || watch.next > storeRevision;
        if (selected.nextIsLarge()) enqueueLargeRevision(watch, selected.nextRevision());
        else if (served) advance(watch, selected.nextRevision(), storeRevision);
    }

    /** Advances an unsynced watch that has been sent everything below {@code next}. */
    private void advance(Watcher watch, long next, long storeRevision) {
        watch.next = Math.max(watch.next, next);
        unsynced.remove(watch);
        if (watch.state == Watcher.State.HOLDING && watch.next > watch.joinedAt) {
            goLive(watch);
        } else if (watch.state == Watcher.State.LAGGING && watch.next > storeRevision) {
            join(watch);
        } else {
            unsynced.add(watch); // to the back of the queue, for fairness
        }
    }

    private void goLive(Watcher watch) {
        watch.state = Watcher.State.LIVE;
        undelivered.add(liveBuffer.drain(watch).iterator());
    }

    /** Spec W-25; the ID can be reused immediately (spec W-26). */
    private void onCompacted(Watcher watch, long compactedRevision) {
        cancel(watch);
        outgoing.add(WatchResponses.compacted(source.headers().at(0), watch.spec.id(), compactedRevision));
    }

    private void cancel(Watcher watch) {
        leave(watch);
        liveBuffer.drain(watch);
        unsynced.remove(watch);
        watches.remove(watch.spec.id());
        watch.state = Watcher.State.CANCELED;
        sink.onReleased(watch.keyBytes);
        sink.onCanceled(watches.size());
    }

    // ---- large revisions

    private void enqueueLargeRevision(Watcher watch, long revision) {
        fallBehind(watch, revision);
        unsynced.addLarge(watch);
    }

    /** Runs the next step of the transfer once the sink is idle, or starts a transfer. */
    private void sendLargeRevision() {
        if (transfer != null && !transfer.measuring && !outgoing.isBusy() && transfer.revision.isDone()) {
            var watch = transfer.watch;
            endTransfer(transfer);
            if (watch.state != Watcher.State.CANCELED) advance(watch, watch.next + 1, storeRevision());
            outgoing.flush();
        }
        // Earlier events of the watch may be in the queue.
        var waiting = transfer == null && outgoing.isFlushed() ? unsynced.nextLarge() : null;
        if (waiting != null) {
            outgoing.setPaused(true);
            transfer = new Transfer(waiting, new RevisionFragmenter(source, waiting.spec, waiting.next, settings));
        }
        if (transfer == null || transfer.measuring || outgoing.isBusy()) return;
        transfer.measuring = true;
        getContext()
                .pipeToSelf(
                        CompletableFuture.supplyAsync(transfer.revision::measure, source.blocking()), Measured::new);
    }

    private void endTransfer(Transfer ended) {
        ended.revision.close();
        transfer = null;
        outgoing.setPaused(false);
    }

    /** False if the stream has failed. */
    private boolean onMeasured(Transfer active, Measured measured) {
        active.measuring = false;
        if (measured.failure() != null) return onUnreadable(active, measured.failure());
        var watch = active.watch;
        var response = measured.response();
        if (watch.state == Watcher.State.CANCELED && !active.started) {
            endTransfer(active);
        } else if (response != null
                && response.sizeBytes() > settings.response().maxBytes()) {
            endTransfer(active);
            outgoing.add(
                    WatchResponses.canceled(cancelHeader(watch), watch.spec.id(), EtcdError.WATCH_RESPONSE_TOO_LARGE));
            cancel(watch);
        } else if (response != null) {
            active.started = true;
            watch.idle = false;
            outgoing.send(response);
            metrics.watchEventsSent(response.eventCount());
        }
        return true;
    }

    /**
     * If nothing was sent, the watch returns to reading history, where it may turn out to be compacted (spec W-25,
     * W-31).
     */
    private boolean onUnreadable(Transfer active, Throwable failure) {
        var cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (!(cause instanceof ReadCompactedException || cause instanceof BackendClosedException)) {
            throw new IllegalStateException("a revision could not be read", cause);
        }
        if (active.started) {
            sink.fail(EtcdError.WATCH_INTERRUPTED);
            return false;
        }
        endTransfer(active);
        if (active.watch.state != Watcher.State.CANCELED) {
            unsynced.remove(active.watch);
            unsynced.add(active.watch);
        }
        return true;
    }

    // ---- progress

    private void onPublishedUpTo(PublishedUpTo published) {
        if (!published.manual()) {
            progress.sendDue(published.revision());
            return;
        }
        progress.respond(published.revision());
        requestDone();
    }

    // ---- helpers

    private long storeRevision() {
        return source.store().get().revision();
    }

    /** For a watch that is catching up, the header is not ahead of the events that it was sent (spec W-16). */
    private ResponseHeader cancelHeader(Watcher watch) {
        long revision = storeRevision();
        return source.headers().at(watch.state == Watcher.State.LIVE ? revision : Math.min(revision, watch.next - 1));
    }

    private void reportCounts() {
        if (watches.size() == reportedWatches && unsynced.size() == reportedSlow) return;
        reportedWatches = watches.size();
        reportedSlow = unsynced.size();
        hub.tell(new WatchHub.WatcherCounts(self, reportedWatches, reportedSlow));
    }
}
