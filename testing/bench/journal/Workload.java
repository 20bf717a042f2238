import java.util.List;

/**
 * What the entities do in one row of the result. Each writes one value at a time, and the next as soon as that one is acknowledged.
 *
 * @param bytes the size of each event, snapshot or state
 * @param maxWrites ends an entity's turn before its time, so that large values do not fill the disk
 */
record Workload(String name, Kind kind, int entities, int bytes, long maxWrites) {
    enum Kind {
        EVENTS,
        TAGGED_EVENTS,
        EVENTS_AND_SNAPSHOTS,
        DURABLE_STATE
    }

    static final int SMALL_BYTES = 200;

    static final List<Workload> ALL = List.of(
            small("Events per second, 1 000 entities", Kind.EVENTS, 1000),
            small("Events per second, 1 000 entities, one tag per event", Kind.TAGGED_EVENTS, 1000),
            small("Events per second, 1 entity", Kind.EVENTS, 1),
            small("Events per second, 1 entity, one tag per event", Kind.TAGGED_EVENTS, 1),
            new Workload("Large events (100 KB) per second, 10 entities", Kind.EVENTS, 10, 100_000, 100),
            new Workload("Snapshots (10 KB) per second, each after an event, 100 entities", Kind.EVENTS_AND_SNAPSHOTS, 100, 10_000, 50),
            small("Durable states per second, 1 000 entities", Kind.DURABLE_STATE, 1000),
            small("Durable states per second, 1 entity", Kind.DURABLE_STATE, 1));

    private static Workload small(String name, Kind kind, int entities) {
        return new Workload(name, kind, entities, SMALL_BYTES, Long.MAX_VALUE);
    }
}
