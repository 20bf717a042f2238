import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** One side of the comparison: the plugins for one server, with an actor system of their own. */
record Side(String name, ActorSystem system, String snapshotPlugin) {
    private static final int TAGS = 10;
    private static final int RECOVERED_EVENTS = 10_000;

    /**
     * @param ownMicros the CPU time of this JVM for each write
     * @param serverMicros the same for the servers in other processes
     */
    record Rate(double perSecond, double ownMicros, double serverMicros) {}

    static Side start(String name, String snapshotPlugin, String config) {
        var common = """
                pekko.loglevel = WARNING
                pekko.persistence.snapshot-store.plugin = pekko.persistence.no-snapshot-store
                """;
        return new Side(name, ActorSystem.create(name, ConfigFactory.load(ConfigFactory.parseString(config + common))), snapshotPlugin);
    }

    private ActorRef<Entities.Persist> spawn(Workload.Kind kind, String id, String tag) {
        return Adapter.spawnAnonymous(system, Behaviors.<Entities.Persist>setup(context -> switch (kind) {
            case EVENTS -> new Entities.EventSourced(context.getSelf(), id, Set.of(), "");
            case TAGGED_EVENTS -> new Entities.EventSourced(context.getSelf(), id, Set.of(tag), "");
            case EVENTS_AND_SNAPSHOTS -> new Entities.EventSourced(context.getSelf(), id, Set.of(), snapshotPlugin);
            case DURABLE_STATE -> new Entities.DurableState(context.getSelf(), id);
        }));
    }

    private static CompletableFuture<Long> persist(ActorRef<Entities.Persist> entity, int bytes, long maxWrites, int seconds) {
        var writes = new CompletableFuture<Long>();
        entity.tell(new Entities.Persist(bytes, maxWrites, System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds), true, writes));
        return writes;
    }

    private long recover(Workload.Kind kind, String id) {
        return JournalBench.join(persist(spawn(kind, id, ""), 0, 0, 0));
    }

    /** Measures the acknowledged writes. Then checks that every hundredth entity recovers all of its writes. */
    Rate write(Workload workload, String run, int seconds) {
        var entities = IntStream.range(0, workload.entities())
                .mapToObj(i -> spawn(workload.kind(), run + "|" + i, run + "-" + i % TAGS))
                .toList();
        for (var entity : entities) { // the time starts when all have recovered
            var recovered = new CompletableFuture<Long>();
            entity.tell(new Entities.Persist(0, 0, 0, false, recovered));
            JournalBench.join(recovered);
        }
        double own = ownCpuMicros();
        double servers = serverCpuMicros();
        long start = System.nanoTime();
        var running = entities.stream().map(entity -> persist(entity, workload.bytes(), workload.maxWrites(), seconds)).toList();
        var counts = running.stream().map(JournalBench::join).toList();
        long writes = counts.stream().mapToLong(Long::longValue).sum();
        var rate = new Rate(writes * 1e9 / (System.nanoTime() - start), (ownCpuMicros() - own) / writes, (serverCpuMicros() - servers) / writes);
        for (int i = 0; i < counts.size(); i += 100) {
            JournalBench.check(recover(workload.kind(), run + "|" + i) == counts.get(i), "writes are missing");
        }
        return rate;
    }

    private static double ownCpuMicros() {
        return cpuMicros(ProcessHandle.current());
    }

    /** Includes the server of the other side, whose background work takes CPU time from this side. */
    private static double serverCpuMicros() {
        return Stream.of(System.getProperty("servers").trim().split(" "))
                .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
                .flatMap(server -> Stream.concat(Stream.of(server), server.descendants()))
                .mapToDouble(Side::cpuMicros)
                .sum();
    }

    private static double cpuMicros(ProcessHandle process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e3;
    }

    void writeBacklog() {
        int entities = 1000;
        int events = ProjectionBench.EVENTS / entities;
        IntStream.range(0, entities)
                .mapToObj(i -> persist(spawn(Workload.Kind.TAGGED_EVENTS, "Backlog|" + i, ProjectionBench.TAG), Workload.SMALL_BYTES, events, 50))
                .toList()
                .forEach(written -> JournalBench.check(JournalBench.join(written) == events, "the backlog is incomplete"));
    }

    /** The entity gets a little time in each turn, so that a slow disk does not look like a failure. */
    void writeLongEntity() {
        long events = 0;
        while (events < RECOVERED_EVENTS) {
            events = JournalBench.join(persist(spawn(Workload.Kind.EVENTS, "long", ""), Workload.SMALL_BYTES, RECOVERED_EVENTS, 20));
        }
    }

    /** Returns the median of five recoveries of the long entity, in milliseconds. */
    double recoveryMillis() {
        var millis = new ArrayList<Double>();
        for (int i = 0; i < 5; i++) {
            long start = System.nanoTime();
            JournalBench.check(recover(Workload.Kind.EVENTS, "long") == RECOVERED_EVENTS, "events are missing");
            millis.add((System.nanoTime() - start) / 1e6);
        }
        return JournalBench.median(millis);
    }
}
