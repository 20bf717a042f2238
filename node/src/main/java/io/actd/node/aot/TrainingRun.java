package io.actd.node.aot;

import io.actd.grpc.client.RpcClient;
import io.actd.node.log.LogSettings;
import io.actd.node.log.Logging;
import io.actd.protocol.TlsException;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.grpc.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link TrainingWorkload} against a member process. Its JVM records loaded classes and method profiles (JEP
 * 515) in an AOT cache, which shortens startup and warm-up. The member is in turn leader and follower of two members
 * that run in this JVM, and finally runs alone.
 */
public final class TrainingRun {
    /**
     * The least duration of the workload. {@code ./check} sets 0, because its short-lived members need no method
     * profiles.
     */
    private static final Duration DURATION =
            Duration.ofSeconds(Long.parseLong(System.getenv().getOrDefault("ACTD_TRAINING_SECONDS", "20")));

    /** The exit status of a process that SIGINT has stopped. */
    private static final int INTERRUPTED = 130;

    private TrainingRun() {}

    /**
     * Runs the workload against a cluster of three members, one of which records the AOT cache. Exits with status 1 if
     * the workload did not finish; the cache is still written if the member stopped gracefully.
     *
     * @param args the launcher, a directory for data and logs, the JVM option that creates the cache, and the ID of the
     *     process that waits for the cache, whose exit cancels the run
     */
    public static void main(String[] args) {
        Logging.initialize(LogSettings.DEFAULT);
        // Not on the common pool, which may have one thread: the shutdown hook needs it to await the member.
        ProcessHandle.of(Long.parseLong(args[3])).ifPresent(owner -> owner.onExit()
                .thenRun(Thread.ofPlatform().unstarted(() -> System.exit(INTERRUPTED))::start));
        var deadline = Deadline.after(5, TimeUnit.MINUTES); // a slow host must not stall the build
        CompletableFuture.delayedExecutor(deadline.timeRemaining(TimeUnit.SECONDS), TimeUnit.SECONDS, Runnable::run)
                .execute(Thread.currentThread()::interrupt);
        var workDir = Path.of(args[1]);
        try (var trained = new TrainingMember("m1", workDir, deadline)) {
            var peers =
                    List.of(new TrainingMember("m2", workDir, deadline), new TrainingMember("m3", workDir, deadline));
            var cluster = Stream.concat(Stream.of(trained), peers.stream())
                    .map(TrainingMember::initialClusterEntry)
                    .collect(Collectors.joining(","));
            var started =
                    peers.stream().map(peer -> peer.startEmbedded(cluster)).toList();
            trained.startProcess(args[0], args[2], cluster);
            for (var peer : started) peer.get(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
            run(trained, peers);
        } catch (Throwable e) { // the embedded members would keep the JVM running
            LoggerFactory.getLogger(TrainingRun.class).error("the training run failed", e);
            Logging.flush();
            System.exit(1);
        }
        System.exit(0);
    }

    private static void run(TrainingMember trained, List<TrainingMember> peers) throws IOException, TlsException {
        try (var client = trained.connectLikeGo();
                var second = peers.get(0).connect();
                var third = peers.get(1).connect();
                var tls = trained.connectWithTls()) {
            var members = List.of(client, second, third);
            var workload = new TrainingWorkload(client, tls);
            var others = new TrainingClients(trained);
            long startNanos = System.nanoTime();
            System.out.println("training a leader and a follower");
            do {
                elect(second, members);
                workload.runRound(second);
                others.runRound();
                elect(client, members);
                workload.runRound(second);
                others.runRound();
            } while (System.nanoTime() - startNanos < DURATION.toNanos() / 2);

            System.out.println("training a single member");
            elect(client, members);
            for (var peer : List.of(third, second)) {
                var remove = MemberRemoveRequest.newBuilder()
                        .setID(status(peer).getHeader().getMemberId());
                client.call(ClusterGrpc.getMemberRemoveMethod(), remove.build());
            }
            startNanos = System.nanoTime();
            while (System.nanoTime() - startNanos < DURATION.toNanos() / 2) {
                workload.runRound(client);
                others.runRound();
            }
            System.out.println("writing the cache");
        }
    }

    private static void elect(RpcClient leader, List<RpcClient> members) {
        long id = status(leader).getHeader().getMemberId();
        for (var member : members) {
            var status = status(member);
            if (status.getLeader() != id
                    && status.getLeader() == status.getHeader().getMemberId()) {
                member.call(
                        MaintenanceGrpc.getMoveLeaderMethod(),
                        MoveLeaderRequest.newBuilder().setTargetID(id).build());
            }
        }
    }

    private static StatusResponse status(RpcClient member) {
        return member.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }
}
