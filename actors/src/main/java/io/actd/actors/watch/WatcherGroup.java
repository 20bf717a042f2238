package io.actd.actors.watch;

import io.actd.actors.watch.WatchStream.Delivery;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * The key ranges of the synced watches of all streams. Watches of the same range share one entry and one list of
 * events. So the cost of a revision depends on the ranges it touches and their watches, not on the number of all
 * watches.
 */
final class WatcherGroup {
    /** Heap usage of one delivery, and of one element of its event list. */
    private static final int DELIVERY_BYTES = 48;

    private static final int REFERENCE_BYTES = 8;

    private final KeyRangeMap<Interest> interests = new KeyRangeMap<>();
    private final List<Interest> touched = new ArrayList<>();
    /** Heap usage of all deliveries that are gathered or unacknowledged, excluding their events. */
    private long routingBytes;

    /** A watch stream as the hub sees it. */
    static final class Subscriber {
        final ActorRef<WatchStream.Command> stream;
        final WatchResponseSink sink;
        final ClientStreams client;
        private final Map<Long, Registration> registrations = new LinkedHashMap<>();
        /** Deliveries that are not sent yet. */
        private List<Delivery> deliveries = new ArrayList<>();

        private long deliveryBytes;
        /** This subscriber's share of {@link WatcherGroup#routingBytes}. */
        private long routingBytes;
        /** Live messages sent to the stream and not yet handled by it, and their bytes. */
        int unhandledMessages;

        long unhandledBytes;
        /** As last reported by the stream. */
        int watches;

        int slowWatches;

        Subscriber(ActorRef<WatchStream.Command> stream, WatchResponseSink sink, ClientStreams client) {
            this.client = client;
            this.stream = stream;
            this.sink = sink;
        }

        boolean hasRegistrations() {
            return !registrations.isEmpty();
        }

        /** Returns the heap of its deliveries, and of one more for each of its watches. */
        long weightBytes() {
            return routingBytes + (long) registrations.size() * DELIVERY_BYTES;
        }

        int deliveryCount() {
            return deliveries.size();
        }

        long deliveryBytes() {
            return deliveryBytes;
        }

        /** Removes and returns the deliveries that are not sent yet. */
        List<Delivery> takeDeliveries() {
            var taken = deliveries;
            deliveries = new ArrayList<>();
            deliveryBytes = 0;
            return taken;
        }
    }

    private record Registration(Subscriber subscriber, long number, Interest interest) {}

    /** A key range with at least one watch. */
    private static final class Interest {
        final KeyRange range;
        final Set<Registration> registrations = new LinkedHashSet<>(2);
        /** Events of the current revision. */
        @Nullable
        List<Event> events;

        Interest(KeyRange range) {
            this.range = range;
        }
    }

    /** Registers the subscriber for the events of a range, under a number that it has chosen. */
    void join(Subscriber subscriber, long number, KeyRange range) {
        var interest = interests.computeIfAbsent(range, () -> new Interest(range));
        var registration = new Registration(subscriber, number, interest);
        interest.registrations.add(registration);
        subscriber.registrations.put(number, registration);
    }

    /** Removes the registration with this number. Unknown numbers are ignored. */
    void leave(Subscriber subscriber, long number) {
        var registration = subscriber.registrations.remove(number);
        if (registration != null) forget(registration);
    }

    void leaveAll(Subscriber subscriber) {
        subscriber.registrations.values().forEach(this::forget);
        subscriber.registrations.clear();
    }

    private void forget(Registration registration) {
        var interest = registration.interest();
        interest.registrations.remove(registration);
        if (interest.registrations.isEmpty()) interests.remove(interest.range);
    }

    /** Returns whether there is no registration. */
    boolean isEmpty() {
        return interests.isEmpty();
    }

    /**
     * Adds one delivery for each watch that the revision touches. Their subscribers are added to {@code reached}.
     *
     * @return false, with no delivery added, if all deliveries together would use more than {@code maxBytes} of heap
     */
    boolean gather(RevisionEvents revision, Set<Subscriber> reached, long maxBytes) {
        var capacity = new long[] {maxBytes - routingBytes};
        for (var event : revision.events()) {
            if (capacity[0] < 0) break;
            interests.forEachContaining(event.getKv().getKey(), interest -> {
                long watches = interest.registrations.size();
                if (interest.events == null) {
                    interest.events = new ArrayList<>(1);
                    touched.add(interest);
                    capacity[0] -= watches * DELIVERY_BYTES;
                }
                interest.events.add(event);
                capacity[0] -= watches * REFERENCE_BYTES;
            });
        }
        boolean fits = capacity[0] >= 0;
        for (var interest : touched) {
            if (fits && interest.events != null) add(interest, revision.revision(), interest.events, reached);
            interest.events = null;
        }
        touched.clear();
        return fits;
    }

    private void add(Interest interest, long revision, List<Event> gathered, Set<Subscriber> reached) {
        var events = new SharedEvents(List.copyOf(gathered));
        for (var registration : interest.registrations) {
            var subscriber = registration.subscriber();
            reached.add(subscriber);
            subscriber.deliveries.add(new Delivery(registration.number(), revision, events));
            subscriber.deliveryBytes += events.sizeBytes();
            subscriber.routingBytes += routingBytes(events);
            routingBytes += routingBytes(events);
        }
    }

    private static long routingBytes(SharedEvents events) {
        return DELIVERY_BYTES + (long) events.list().size() * REFERENCE_BYTES;
    }

    /** Releases the memory of deliveries that were acknowledged or dropped. */
    void release(Subscriber subscriber, List<Delivery> deliveries) {
        for (var delivery : deliveries) {
            subscriber.routingBytes -= routingBytes(delivery.events());
            routingBytes -= routingBytes(delivery.events());
        }
    }

    /** Removes a subscriber whose stream has stopped. */
    void remove(Subscriber subscriber) {
        leaveAll(subscriber);
        subscriber.takeDeliveries();
        routingBytes -= subscriber.routingBytes;
    }
}
