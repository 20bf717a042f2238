package io.actd.requests.scheduler;

import io.actd.actors.api.ReadApi;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.statemachine.operation.Operation;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;

/**
 * The resources for which the calls of one member queue: the Raft log, the lessor, the memory for responses, and a pool
 * for each kind of {@link Operation.Work}, so that a short read never waits for a long one. Nothing queues while its
 * resource has room. Thread-safe.
 */
public final class Scheduler {
    private static final int MAX_LEASE_LOOKUPS = 1024;
    /** Concurrent requests share one list, but each response is encoded by itself. */
    private static final int MAX_LEASE_LISTS = 8;

    private final FairSemaphore leaseLookups;
    private final FairSemaphore leaseLists;
    private final LogAdmission log;
    private final MemoryQueue replies;
    private final Map<Operation.Work, FairPool> pools = new EnumMap<>(Operation.Work.class);

    /** Creates the scheduler from the settings in {@code actd.scheduler}. */
    public Scheduler(ActorSystem<?> system, ReadApi member) {
        var clock = member.state().current().clock();
        int configured = system.settings().config().getInt("actd.scheduler.cpus");
        int cpus = Math.min(configured > 0 ? configured : Runtime.getRuntime().availableProcessors(), 8);
        var records = system.dispatchers().lookup(DispatcherSelector.fromConfig("actd.records-dispatcher"));
        var lists = system.dispatchers().lookup(DispatcherSelector.fromConfig("actd.lists-dispatcher"));
        var clients = system.dispatchers().lookup(MemberApi.CLIENT_DISPATCHER);
        leaseLookups = new FairSemaphore(used -> used < MAX_LEASE_LOOKUPS, system.executionContext(), clock);
        leaseLists = new FairSemaphore(used -> used < MAX_LEASE_LISTS, system.executionContext(), clock);
        log = new LogAdmission(member, system.executionContext(), clock);
        replies = new MemoryQueue(
                member.memory().of(MemoryBudgets.Budget.REPLIES),
                system.settings().config(),
                system.executionContext(),
                clock);
        pools.put(Operation.Work.REPORT, new FairPool(1, clients, clock));
        pools.put(Operation.Work.VERIFY, new FairPool(Math.max(1, cpus / 2), clients, clock));
        pools.put(Operation.Work.READ, new FairPool(2 * cpus, records, clock));
        pools.put(Operation.Work.CHUNK, new FairPool(cpus, lists, clock));
        pools.put(Operation.Work.PAGE, new FairPool(Math.max(1, cpus / 2), member.blockingExecutor(), clock));
        pools.put(Operation.Work.SCAN, new FairPool(1, member.blockingExecutor(), clock));
    }

    /**
     * Returns the turns for questions to the lessor about one lease. Without them a flood would delay the keep-alives
     * in its mailbox.
     */
    public FairSemaphore leaseLookups() {
        return leaseLookups;
    }

    /** Returns the turns for lists of all leases. */
    public FairSemaphore leaseLists() {
        return leaseLists;
    }

    public LogAdmission log() {
        return log;
    }

    /** Returns the calls that wait for the memory of their responses. */
    public MemoryQueue replies() {
        return replies;
    }

    /**
     * Runs work other than a lookup in its turn. The future fails with {@link OverloadException} if that does not come
     * in time.
     */
    public <T> CompletableFuture<T> submit(Requester requester, Operation.Work work, Supplier<T> task) {
        return pool(work).submit(requester, task);
    }

    /**
     * Returns the executor for the later steps of a call, which rejects nothing. A call should have one task at a time.
     * The chunks of a large response are bulk work, whatever the class of its request.
     */
    public Executor executor(Requester requester, Operation.Work work) {
        Supplier<Flow> flow = () -> {
            var own = requester.flow();
            return work == Operation.Work.CHUNK
                    ? new Flow(Operation.Priority.BULK, own.client(), own.connection())
                    : own;
        };
        return task -> pool(work).execute(requester, flow, task);
    }

    /** Returns how many tasks of a class wait for their turn. */
    public int waiting(Operation.Priority priority) {
        return log.waiting(priority)
                + replies.waiting(priority)
                + leaseLookups.waiting(priority)
                + leaseLists.waiting(priority)
                + pools.values().stream()
                        .mapToInt(pool -> pool.threads.waiting(priority))
                        .sum();
    }

    private FairPool pool(Operation.Work work) {
        return Objects.requireNonNull(pools.get(work), "a lookup needs no pool");
    }
}
