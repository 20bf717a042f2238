package io.actd.actors.watch;

import io.actd.actors.watch.WatcherGroup.Subscriber;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.EtcdError;
import io.actd.raft.invariant.Invariant;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Routes each revision's events to the streams whose key ranges they touch. A watch that joined when the hub had
 * published revision P gets every event above P, in order and exactly once, until it leaves or its stream is notified
 * that it lags.
 *
 * <p>Senders: the applier sends {@link Published} before it responds to the writer, so that a watch created after that
 * response does not get the write (spec W-5). It also sends {@link Restored}, {@link Compacted} and
 * {@link AuthChanged}. The API layer sends {@link Open}. The streams, which are children of the hub, send the rest.
 *
 * <p>Bounds: the unacknowledged live messages of a stream are limited in number and in bytes. At the limit all its
 * watches become unsynced, and the stream is notified of the revision from which it must read history (spec W-32). The
 * same happens to all streams at a revision whose events are omitted. If routing would need too much memory, it happens
 * first to the client that uses the most. The hub never waits for a slow stream.
 *
 * <p>Failures: if the hub fails, it fails all streams with an error that clients retry, and restarts at the store's
 * revision. If a stream fails, its RPC fails with the same error.
 */
public final class WatchHub extends AbstractMatchingBehavior<WatchHub.Command> {
    /** Messages to the hub. */
    public sealed interface Command {}

    /**
     * From the applier: these revisions are applied and readable. They ascend, and only one whose events are omitted
     * may follow a gap. It sends none while there is no stream.
     */
    public record Published(List<RevisionEvents> revisions) implements Command {}

    /**
     * From the applier: a snapshot at this revision has replaced the store. Watches remain, and read what they missed
     * from history (spec W-31).
     */
    public record Restored(long revision) implements Command {}

    /** From the applier, after the revisions that precede it: the store has accepted a compaction. */
    public record Compacted() implements Command {}

    /** From the applier: users or roles have changed, so some watches may have lost their permission. */
    public record AuthChanged() implements Command {}

    /** From the API layer: spawns the stream of a new Watch RPC, and completes {@code opened} with it. */
    public record Open(WatchResponseSink sink, CompletableFuture<ActorRef<WatchStream.Command>> opened)
            implements Command {}

    /** From a stream: registers a key range under this number. The response is {@link WatchStream.Joined}. */
    record Join(ActorRef<WatchStream.Command> stream, long number, KeyRange range) implements Command {}

    /** From a stream: removes the registration with this number. */
    record Leave(ActorRef<WatchStream.Command> stream, long number) implements Command {}

    /** From a stream: acknowledges a live message. */
    record Handled(ActorRef<WatchStream.Command> stream, WatchStream.Live live) implements Command {}

    /** From a stream: requests the revision up to which it was sent all events. */
    record GetPublished(ActorRef<WatchStream.Command> stream, ProgressNotifier.Cause cause) implements Command {}

    /** From a stream: its number of watches, and how many of them are unsynced. */
    record WatcherCounts(ActorRef<WatchStream.Command> stream, int watches, int slowWatches) implements Command {}

    private record DeliveriesDue() implements Command {}

    private record ProgressAllowed() implements Command {}

    private record AuthCheckDue() implements Command {}

    /** Limits the notifications after compactions, and the checks of idle watches, to 10 000 a second on average. */
    private static final Duration PAUSE_PER_WATCH = Duration.ofNanos(100_000);

    private static final double GOLDEN_RATIO = 0.618033988749895;

    private final WatchSource source;
    private final WatchSettings settings;
    private final WatchActivity activity;
    private final DeliveryBatcher batcher;
    private final WatcherGroup synced = new WatcherGroup();
    private final Map<ActorRef<WatchStream.Command>, Subscriber> subscribers = new LinkedHashMap<>();
    private final Map<Object, ClientStreams> clients = new LinkedHashMap<>();

    /** The streams whose progress request waits for the applier, each with the store revision at that request. */
    private final Map<ActorRef<WatchStream.Command>, Long> progressRequests = new LinkedHashMap<>();
    /**
     * [volatile] All revisions up to this one were routed, or were in the store when the first stream opened. Valid and
     * monotonic while there is a stream.
     */
    private long publishedRevision;
    /**
     * [volatile] The store revision that the applier last reported; monotonic. At first it may be behind
     * {@link #publishedRevision}, because the applier still reports revisions that were in the store when the first
     * stream opened.
     */
    private long reportedRevision;

    /** The compactions since progress was last reported, including the one that caused that; 0 after the pause. */
    private long recentCompactions;

    private boolean authCheckScheduled;
    private long streamsOpened;
    private int watches;
    private int slowWatches;

    /**
     * Creates the behavior, which should be restarted on failure. It first reads the member's store when a stream
     * opens.
     */
    public static Behavior<Command> create(WatchSource source, WatchSettings settings, WatchActivity activity) {
        return Behaviors.setup(context -> new WatchHub(context, source, settings, activity));
    }

    private WatchHub(
            ActorContext<Command> context, WatchSource source, WatchSettings settings, WatchActivity activity) {
        super(context);
        this.source = source;
        this.settings = settings;
        this.activity = activity;
        var self = context.getSelf();
        this.batcher = new DeliveryBatcher(source.clock(), () -> self.tell(new DeliveriesDue()));
    }

    @Override
    public Behavior<Command> onMessage(Command message) {
        switch (message) {
            case Published published -> onPublished(published.revisions());
            case DeliveriesDue due -> deliverAll(batcher.takeDue(), publishedRevision + 1);
            case Restored restored -> onRestored(restored.revision());
            case Compacted compacted -> onCompacted();
            case ProgressAllowed allowed -> onProgressAllowed();
            case AuthChanged changed -> onAuthChanged();
            case AuthCheckDue due -> onAuthCheckDue();
            case Open open -> onOpen(open);
            case Join join -> onJoin(join);
            case Leave leave -> onLeave(leave);
            case Handled handled -> onHandled(handled);
            case GetPublished ask -> onGetPublished(ask);
            case WatcherCounts counts -> onWatcherCounts(counts);
        }
        return this;
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        switch (signal) {
            case ChildFailed failed -> onStreamTerminated(failed.getRef(), true);
            case Terminated ended -> onStreamTerminated(ended.getRef(), false);
            case PreRestart restart -> failAll();
            case PostStop stop -> failAll();
            default -> {
                return Behaviors.unhandled();
            }
        }
        return this;
    }

    private void onPublished(List<RevisionEvents> revisions) {
        long before = publishedRevision;
        var reached = new LinkedHashSet<Subscriber>();
        for (var revision : revisions) {
            reportedRevision = revision.revision();
            // Already in the store when the first stream opened: no watch has joined below.
            if (subscribers.isEmpty() || revision.revision() <= publishedRevision) continue;
            Invariant.check(
                    revision.revision() == publishedRevision + 1 || revision.isOmitted(),
                    "watch-published-without-gap",
                    publishedRevision,
                    revision.revision());
            publishedRevision = revision.revision();
            if (synced.isEmpty()) continue;
            if (revision.isOmitted() || !route(revision, reached, before + 1)) lagAll(subscribers.values(), before + 1);
        }
        activity.onRouted(reportedRevision);
        deliverAll(reached, before + 1);
        answerProgressRequests();
    }

    private void deliverAll(Collection<Subscriber> reached, long firstOfBatch) {
        for (var subscriber : reached) {
            if (subscriber.deliveryCount() == 0 || batcher.delays(subscriber)) continue;
            if (!hasCapacity(subscriber)) lag(subscriber, firstOfBatch);
            else if (subscriber.client.hasRoom()) deliver(subscriber);
            else subscriber.client.waiting.add(subscriber);
        }
        batcher.onRound(reached);
    }

    /**
     * Adds the deliveries of a revision to the streams that watch its keys. Returns false if the memory does not
     * suffice, even without the client that uses the most.
     */
    private boolean route(RevisionEvents revision, Set<Subscriber> reached, long firstOfBatch) {
        if (synced.gather(revision, reached, settings.routingBytes())) return true;
        var largest = clients.values().stream()
                .map(client -> Map.entry(client, client.weightBytes()))
                .max(Map.Entry.comparingByValue())
                .orElseThrow();
        lagAll(largest.getKey().all, firstOfBatch);
        return synced.gather(revision, reached, settings.routingBytes());
    }

    /**
     * Returns whether the stream's deliveries fit within its limits. One batch may always be in flight, however large.
     */
    private boolean hasCapacity(Subscriber subscriber) {
        boolean waits = subscriber.client.waiting.contains(subscriber);
        if (waits && subscriber.deliveryCount() > settings.queue().responses()) return false;
        return (subscriber.unhandledMessages == 0 && !waits)
                || (subscriber.unhandledMessages < settings.live().messages()
                        && subscriber.unhandledBytes + subscriber.deliveryBytes()
                                <= settings.live().bytes());
    }

    private void deliverWaiting(ClientStreams client) {
        while (client.hasRoom() && !client.waiting.isEmpty()) deliver(client.waiting.getFirst());
    }

    /**
     * Has all streams report their progress after a compaction (spec W-38). All compactions during the pause after a
     * report share the next one.
     */
    private void onCompacted() {
        if (subscribers.isEmpty() || ++recentCompactions > 1) return;
        for (var stream : subscribers.keySet()) sendPublished(stream, ProgressNotifier.Cause.COMPACTION);
        afterPause(new ProgressAllowed());
    }

    private void afterPause(Command message) {
        var self = getContext().getSelf();
        source.clock().schedule(PAUSE_PER_WATCH.multipliedBy(watches + subscribers.size()), () -> self.tell(message));
    }

    /** Has the idle streams check their permissions soon. A stream that gets an event does not wait for this. */
    private void onAuthChanged() {
        if (subscribers.isEmpty() || authCheckScheduled) return;
        authCheckScheduled = true;
        afterPause(new AuthCheckDue());
    }

    private void onAuthCheckDue() {
        authCheckScheduled = false;
        for (var stream : subscribers.keySet()) stream.tell(new WatchStream.AuthChanged());
    }

    private void onProgressAllowed() {
        boolean compactedAgain = recentCompactions > 1;
        recentCompactions = 0;
        if (compactedAgain) onCompacted();
    }

    /**
     * Reports the published revision. A client's request first waits until that has reached the store revision, which
     * the client may know already from a read or from the history (spec W-22).
     */
    private void onGetPublished(GetPublished ask) {
        long storeRevision = source.revision();
        if (ask.cause() == ProgressNotifier.Cause.REQUEST && storeRevision > publishedRevision) {
            progressRequests.put(ask.stream(), storeRevision);
        } else {
            sendPublished(ask.stream(), ask.cause());
        }
    }

    private void answerProgressRequests() {
        if (progressRequests.isEmpty()) return;
        progressRequests.entrySet().removeIf(request -> {
            boolean due = request.getValue() <= publishedRevision;
            if (due) sendPublished(request.getKey(), ProgressNotifier.Cause.REQUEST);
            return due;
        });
    }

    /** Sends a stream its pending events, and then the revision up to which it has all events. */
    private void sendPublished(ActorRef<WatchStream.Command> stream, ProgressNotifier.Cause cause) {
        var subscriber = subscribers.get(stream);
        if (subscriber != null && subscriber.deliveryCount() > 0) deliver(subscriber);
        stream.tell(new WatchStream.PublishedUpTo(publishedRevision, cause));
    }

    private void deliver(Subscriber subscriber) {
        subscriber.client.waiting.remove(subscriber);
        subscriber.client.busy.add(subscriber);
        long bytes = subscriber.deliveryBytes();
        subscriber.unhandledMessages++;
        batcher.addUnhandled(1);
        subscriber.unhandledBytes += bytes;
        subscriber.stream.tell(new WatchStream.Live(subscriber.takeDeliveries(), bytes));
    }

    private void lag(Subscriber subscriber, long from) {
        var unsent = subscriber.takeDeliveries();
        subscriber.client.waiting.remove(subscriber);
        synced.release(subscriber, unsent);
        synced.leaveAll(subscriber);
        subscriber.stream.tell(new WatchStream.Lagging(
                unsent.isEmpty() ? from : Math.min(from, unsent.getFirst().revision())));
    }

    private void lagAll(Collection<Subscriber> streams, long from) {
        for (var subscriber : streams) {
            if (subscriber.hasRegistrations()) lag(subscriber, from);
        }
    }

    private void onRestored(long revision) {
        Invariant.check(revision >= reportedRevision, "watch-restored-not-back", reportedRevision, revision);
        reportedRevision = revision;
        onAuthChanged();
        if (revision <= publishedRevision) return; // already in the store when the first stream opened
        lagAll(subscribers.values(), publishedRevision + 1);
        publishedRevision = revision;
        answerProgressRequests();
    }

    private void onOpen(Open open) {
        try {
            spawnStream(open);
        } catch (RuntimeException e) {
            open.sink().fail(EtcdError.STOPPED);
            throw e;
        }
    }

    private void spawnStream(Open open) {
        long number = ++streamsOpened;
        var self = getContext().getSelf();
        var executor = open.sink().executor().orElse(source.blocking());
        var own = new WatchSource(source.store(), source.headers(), executor, source.clock(), source.metrics());
        var client = clients.computeIfAbsent(open.sink().client(), key -> new ClientStreams(settings.forNewClient()));
        var dependencies = new WatchStream.Dependencies(own, client.settings, open.sink(), self);
        var behavior = WatchStream.create(dependencies, progressPeriod(number));
        var stream = getContext().spawn(behavior, "watch-stream-" + number, DispatcherSelector.sameAsParent());
        getContext().watch(stream);
        var subscriber = new Subscriber(stream, open.sink(), client);
        subscribers.put(stream, subscriber);
        client.all.add(subscriber);
        reportCounts();
        // In this order: the applier publishes each revision that it completes after the report.
        if (subscribers.size() == 1) publishedRevision = source.revision();
        open.opened().complete(stream);
    }

    /**
     * Returns the progress interval plus up to 10% of jitter, so that streams do not all tick together (spec W-21).
     * Multiples of the golden ratio are spread more evenly than random numbers.
     */
    private Duration progressPeriod(long stream) {
        double cursor = (stream * GOLDEN_RATIO) % 1;
        return settings.progressInterval()
                .plusNanos((long) (cursor * settings.progressInterval().toNanos() / 10));
    }

    private void onJoin(Join join) {
        var subscriber = subscribers.get(join.stream());
        if (subscriber == null) return;
        synced.join(subscriber, join.number(), join.range());
        join.stream().tell(new WatchStream.Joined(join.number(), publishedRevision));
    }

    private void onLeave(Leave leave) {
        var subscriber = subscribers.get(leave.stream());
        if (subscriber != null) synced.leave(subscriber, leave.number());
    }

    private void onHandled(Handled handled) {
        var subscriber = subscribers.get(handled.stream());
        if (subscriber == null) return;
        subscriber.unhandledMessages--;
        batcher.addUnhandled(-1);
        subscriber.unhandledBytes -= handled.live().bytes();
        synced.release(subscriber, handled.live().deliveries());
        if (subscriber.unhandledMessages == 0) subscriber.client.busy.remove(subscriber);
        deliverWaiting(subscriber.client);
    }

    private void onWatcherCounts(WatcherCounts counts) {
        var subscriber = subscribers.get(counts.stream());
        if (subscriber == null) return;
        watches += counts.watches() - subscriber.watches;
        slowWatches += counts.slowWatches() - subscriber.slowWatches;
        subscriber.watches = counts.watches();
        subscriber.slowWatches = counts.slowWatches();
        reportCounts();
    }

    private void onStreamTerminated(ActorRef<?> stream, boolean failed) {
        var subscriber = subscribers.remove(stream);
        if (subscriber == null) return;
        synced.remove(subscriber);
        batcher.addUnhandled(-subscriber.unhandledMessages);
        progressRequests.remove(stream);
        subscriber.client.remove(subscriber);
        if (subscriber.client.all.isEmpty()) clients.remove(subscriber.sink.client());
        deliverWaiting(subscriber.client);
        watches -= subscriber.watches;
        slowWatches -= subscriber.slowWatches;
        reportCounts();
        if (failed) subscriber.sink.fail(EtcdError.STOPPED);
    }

    /** Fails all streams with UNAVAILABLE, which clients retry (spec W-33). */
    private void failAll() {
        subscribers.values().forEach(subscriber -> subscriber.sink.fail(EtcdError.STOPPED));
        subscribers.clear();
        activity.onCounted(0, 0, 0, null);
        source.metrics().watchers(0, 0, 0);
    }

    private void reportCounts() {
        var loop = subscribers.values().stream()
                .limit(WatchActivity.MAX_WATCHERS)
                .map(subscriber -> subscriber.sink.eventLoop())
                .filter(Objects::nonNull)
                .findFirst();
        activity.onCounted(watches, slowWatches, subscribers.size(), loop.orElse(null));
        source.metrics().watchers(watches, slowWatches, subscribers.size());
    }
}
