package io.actd.actors.watch;

import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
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
 * <p>Senders: the API layer sends {@link Request}, {@link Delivered}, {@link Drain} and {@link Closed}. The hub, which
 * is the parent, sends live events.
 *
 * <p>{@link Watchers} has the state of each watch. A synced watch gets its events from the {@link LiveEventSender}. An
 * unsynced one gets them in pages of history, which are read for all watches that lag by about the same amount. A
 * revision that is too large for either goes through the {@link LargeRevisionSender}. All responses leave through the
 * {@link ResponseQueue}.
 *
 * <p>Bounds: while the queue is full, no request is handled and no history is read. A watch with a live event to send
 * then becomes unsynced: it leaves the hub, and reads the history later (spec W-32). The senders of requests and of
 * live events limit how many of their messages are unacknowledged.
 *
 * <p>The actor never reads the disk. While previous key-values of a live event are read for it, it stashes the messages
 * that could overtake that event.
 *
 * <p>Failures: the stream stops and the hub fails its RPC. If the store is damaged or loses a partly sent revision, the
 * stream fails the RPC itself.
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
    public record Delivered() implements Command {}

    /**
     * The member wants to end the RPC, so the watches with {@code progress_notify} are told from where they can resume
     * (spec W-38).
     *
     * @param onlyIfResumable whether the stream continues instead, unless all its watches can resume (spec W-40)
     * @param end ends the RPC; run on the stream's thread when the sink has delivered all responses
     */
    public record Drain(boolean onlyIfResumable, Runnable end) implements Command {}

    /** The RPC is over: the client canceled it, or its connection closed. */
    public record Closed() implements Command {}

    /** From the hub: this registration gets all events after this revision. */
    record Joined(long number, long publishedRevision) implements Command {}

    /** From the hub: live events, to be acknowledged with {@link WatchHub.Handled}. */
    record Live(List<Delivery> deliveries, long bytes) implements Command {}

    /** The events of one revision for one registration. */
    record Delivery(long number, long revision, SharedEvents events) {}

    /** From the hub: all registrations of this stream were dropped. Nothing was sent from this revision on. */
    record Lagging(long fromRevision) implements Command {}

    /** From the hub: all events up to this revision were sent for this stream's registrations. */
    record PublishedUpTo(long revision, ProgressNotifier.Cause cause) implements Command {}

    /** From the hub: users or roles have changed. It only wakes an idle stream, which checks at every message. */
    record AuthChanged() implements Command {}

    /** The end of a read of the store. */
    sealed interface ReadResult extends Command {
        @Nullable
        Throwable failure();
    }

    private record Scanned(
            HistoryScan.@Nullable Result result, @Nullable Throwable failure) implements ReadResult {}

    record Measured(
            @Nullable DeferredWatchResponse response,
            @Nullable Throwable failure) implements ReadResult {}

    /** The events of deliveries with their previous key-values, which were not cached. */
    record Loaded(
            @Nullable Map<Delivery, SharedEvents> events,
            @Nullable Throwable failure) implements ReadResult {}

    /** The timer (spec W-21). */
    record ProgressTick() implements Command {}

    /** What the hub gives to a new stream. */
    record Dependencies(
            WatchSource source, WatchSettings settings, WatchResponseSink sink, ActorRef<WatchHub.Command> hub) {}

    private final WatchSource source;
    private final WatchResponseSink sink;
    private final ActorRef<WatchHub.Command> hub;
    private final ResponseQueue outgoing;
    private final Watchers watchers;
    private final LiveEventSender live;
    private final LargeRevisionSender largeRevisions;
    private final ProgressNotifier progress;
    private final Deque<Command> stash = new ArrayDeque<>(0);
    private final Deque<Request> requests = new ArrayDeque<>();

    /**
     * The request that waits for the hub. Later ones queue behind it, so that responses keep their order (spec W-2).
     */
    private @Nullable Request current;

    /** The hub's messages whose deliveries are being sent. */
    private final Deque<Live> unacknowledged = new ArrayDeque<>(1);

    private @Nullable Future<?> historyRead;

    /** The {@link WatchResponseSink#authVersion} in which all watches were permitted. */
    private Object authVersion;

    static Behavior<Command> create(Dependencies dependencies, Duration progressInterval) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            // Fixed delay: after a process pause one notification is enough.
            timers.startTimerWithFixedDelay(new ProgressTick(), progressInterval);
            return new WatchStream(context, dependencies);
        }));
    }

    private WatchStream(ActorContext<Command> context, Dependencies dependencies) {
        super(context);
        this.source = dependencies.source();
        this.sink = dependencies.sink();
        this.hub = dependencies.hub();
        this.authVersion = sink.authVersion();
        this.outgoing = new ResponseQueue(sink, source, dependencies.settings());
        this.watchers = new Watchers(dependencies, context.getSelf());
        var stream = new StreamContext(context, source, dependencies.settings(), watchers, outgoing);
        this.live = new LiveEventSender(stream);
        this.largeRevisions = new LargeRevisionSender(stream);
        this.progress =
                new ProgressNotifier(stream, cause -> hub.tell(new WatchHub.GetPublished(context.getSelf(), cause)));
    }

    @Override
    public Behavior<Command> onMessage(Command message) {
        if (live.isLoading() && mustWaitForLoad(message)) {
            stash.add(message);
            return this;
        }
        for (var next = message; next != null; next = live.isLoading() ? null : stash.poll()) {
            if (!handle(next)) return Behaviors.stopped();
            makeProgress();
        }
        return this;
    }

    /** Live events only queue behind those that are being loaded, so they overtake nothing unless others wait. */
    private boolean mustWaitForLoad(Command message) {
        if (message instanceof Live) return !stash.isEmpty();
        return !(message instanceof Loaded || message instanceof Delivered || message instanceof Closed);
    }

    /** Handles one message, and returns false if the stream has ended. */
    private boolean handle(Command message) {
        if (message instanceof ReadResult read
                && read.failure() instanceof CompletionException failure
                && failure.getCause() instanceof CorruptStoreException damage) {
            boolean lost = damage instanceof DamagedRecordException record && record.isLost();
            sink.fail(lost ? EtcdError.RECORD_LOST : EtcdError.STORE_CORRUPT);
            return false;
        }
        if (!live.isLoading() || message instanceof Loaded) cancelDenied();
        switch (message) {
            case AuthChanged changed -> {}
            case Request request -> requests.add(request);
            case Delivered delivered -> outgoing.onDelivered();
            case Drain drain -> progress.drain(drain);
            case Closed closed -> {
                return false;
            }
            case Joined joined -> onJoined(joined);
            case Live events -> onLive(events);
            case Lagging lagging -> watchers.onLagging(lagging.fromRevision());
            case PublishedUpTo published -> onPublishedUpTo(published);
            case Loaded loaded -> live.onLoaded(loaded);
            case Scanned scanned -> onScanned(scanned);
            case Measured measured -> {
                if (largeRevisions.onMeasured(measured)) return true;
                sink.fail(EtcdError.WATCH_INTERRUPTED);
                return false;
            }
            case ProgressTick tick -> progress.tick();
        }
        return true;
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (!(signal instanceof PostStop)) return Behaviors.unhandled();
        if (historyRead != null) historyRead.cancel(false);
        outgoing.close();
        watchers.liveEvents.close();
        watchers.unsynced.releasePage();
        live.releaseMemory();
        largeRevisions.endTransfer();
        return this;
    }

    /** Does all work that is now possible, because the last message may have freed capacity or added work. */
    private void makeProgress() {
        live.sendReady();
        if (!live.isLoading()) progress.sendPending();
        outgoing.flush();
        while (unacknowledged.size() > watchers.liveEvents.readyBatches()) {
            hub.tell(new WatchHub.Handled(getContext().getSelf(), unacknowledged.remove()));
        }
        if (live.isLoading()) return;
        largeRevisions.advance();
        while (current == null && !requests.isEmpty() && outgoing.hasCapacity() && !progress.isDraining()) {
            onRequest(requests.remove());
        }
        readHistory();
        outgoing.flush();
        watchers.reportCounts();
    }

    /**
     * Cancels the watches that have lost their permission. A change of users is visible before any later revision is,
     * so no event of such a revision gets past this check, whether it is live or from the history.
     */
    @SuppressWarnings("ReferenceEquality")
    private void cancelDenied() {
        var version = sink.authVersion();
        if (version == authVersion) return;
        authVersion = version;
        for (var watch : List.copyOf(watchers.all())) {
            if (sink.isStillPermitted(watch.spec.range())) continue;
            watchers.cancel(watch);
            if (watch.announced) {
                var header = source.headers().at(Math.min(source.revision(), watch.next - 1));
                outgoing.add(WatchResponses.canceled(header, watch.spec.id(), EtcdError.PERMISSION_DENIED));
            } else {
                reject(new RequestException(EtcdError.PERMISSION_DENIED));
            }
        }
    }

    // ---- requests of the client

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
        var invalid = WatchSpec.validate(create, sink::authorize, id -> watchers.withId(id) != null);
        var error = invalid == null ? sink.admit(watchers.all().size() + 1) : new RequestException(invalid);
        int keyBytes = create.getKey().size() + create.getRangeEnd().size();
        if (error != null) {
            sink.onReleased(keyBytes);
            reject(error);
            return;
        }
        long id = create.getWatchId() == 0 ? watchers.unusedId() : create.getWatchId();
        watchers.add(new Watcher(WatchSpec.of(create, id), keyBytes));
    }

    private void reject(RequestException error) {
        outgoing.add(WatchResponses.rejected(source.headers().at(source.revision()), error));
        requestDone();
    }

    /**
     * Cancels a watch, and confirms that to the client. An unknown ID gets no response (spec W-27). Neither does a
     * watch that a compaction has canceled (spec W-26).
     */
    private void onCancel(WatchCancelRequest cancel) {
        var watch = watchers.withId(cancel.getWatchId());
        if (watch != null) {
            var header = source.headers().at(watch.cancelRevision(source.revision()));
            outgoing.add(WatchResponses.canceled(header, watch.spec.id()));
            watchers.cancel(watch);
        }
        requestDone();
    }

    // ---- messages of the hub

    private void onJoined(Joined joined) {
        var watch = watchers.withRegistration(joined.number());
        if (watch == null) return;
        long published = joined.publishedRevision();
        if (!watch.announced) {
            watch.announced = true;
            boolean fromNow = watch.spec.startRevision() == 0;
            if (fromNow) watch.next = published + 1; // spec W-5
            watch.resumeRevision = fromNow && sink.resumesFromCreation() ? published : watch.spec.startRevision();
            outgoing.add(WatchResponses.created(source.headers().at(published), watch.spec.id())); // spec W-6
            requestDone();
        }
        watchers.onJoined(watch, published);
    }

    private void onLive(Live events) {
        watchers.liveEvents.add(events.deliveries());
        unacknowledged.add(events);
    }

    private void onPublishedUpTo(PublishedUpTo published) {
        progress.onPublished(published.revision(), published.cause());
        if (published.cause() == ProgressNotifier.Cause.REQUEST) requestDone();
    }

    // ---- catching up from history

    private void readHistory() {
        var page = watchers.unsynced.beginPage(outgoing.capacity());
        if (page == null) return;
        var read = CompletableFuture.supplyAsync(() -> source.read(page::run), source.blocking());
        historyRead = read;
        getContext().pipeToSelf(read, Scanned::new);
    }

    private void onScanned(Scanned scanned) {
        var readers = watchers.unsynced.endPage();
        var page = scanned.result();
        if (page == null) throw new IllegalStateException("history could not be read", scanned.failure());
        var store = source.store().get();
        long compacted = store.compactedRevision();
        for (int i = 0; i < readers.size(); i++) {
            var watch = readers.get(i);
            if (!watchers.unsynced.contains(watch)) continue; // canceled during the read
            if (watch.startsAtLostRevision(store)) {
                cancelAsCompacted(watch, Math.max(compacted, store.jumps().ceiling(watch.next)));
            } else if (!page.selected().isEmpty()) {
                onHistory(watch, page.storeRevision(), page.selected().get(i));
            } else if (watch.next < compacted) {
                onCompacted(watch, compacted);
            }
        }
    }

    private void onHistory(Watcher watch, long storeRevision, HistoryScan.Selected selected) {
        if (!selected.events().isEmpty() && !outgoing.hasCapacity()) return; // the page is read again later
        outgoing.addEvents(watch, selected.headerRevision(storeRevision), new SharedEvents(selected.events()));
        // If other watches filled the page, this one keeps its position in the queue.
        boolean served = selected.nextRevision() > watch.next || watch.next > storeRevision;
        if (selected.nextIsLarge()) watchers.awaitLargeRevision(watch, selected.nextRevision());
        else if (served) watchers.advance(watch, selected.nextRevision(), storeRevision);
    }

    /**
     * Cancels a watch whose next revision is compacted (spec W-25), unless it has certainly missed nothing (spec W-39).
     * Its ID can be reused immediately (spec W-26).
     */
    private void onCompacted(Watcher watch, long compactedRevision) {
        if (watch.isUnaffectedByCompaction(source.store().get(), watch.next, compactedRevision)) {
            watchers.advance(watch, compactedRevision + 1, source.revision());
        } else {
            cancelAsCompacted(watch, compactedRevision);
        }
    }

    private void cancelAsCompacted(Watcher watch, long compactedRevision) {
        watchers.cancel(watch);
        outgoing.add(WatchResponses.compacted(source.headers().at(0), watch.spec.id(), compactedRevision));
    }
}
