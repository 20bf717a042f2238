package io.actd.multijvm.server;

import io.actd.multijvm.client.Await;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** The member processes of one cluster. {@link Servers} kills them at the end of the test. */
public class Members<M extends ServerProcess> {

    private static final int TRIES = 3;

    private final List<M> members;

    /** Forms a cluster of processes that have been started. */
    public Members(List<M> members) {
        this.members = new CopyOnWriteArrayList<>(members);
    }

    /** Bootstraps a cluster of members {@code m1}, {@code m2}… and returns once all serve clients. */
    public static Members<ServerProcess> start(Servers servers, int size, String... flags) {
        return start(servers, Map.of(), size, flags);
    }

    /** Bootstraps a cluster as above, with more environment variables for each member. */
    public static Members<ServerProcess> start(
            Servers servers, Map<String, String> environment, int size, String... flags) {
        var configs = servers.configureCluster(ServerUnderTest.underTest(), size, flags).stream();
        return start(
                servers,
                configs.map(config -> config.withEnvironment(environment)).toList());
    }

    /** Starts a process for each configuration, and returns once all serve clients. */
    public static Members<ServerProcess> start(Servers servers, List<ServerConfig> configs) {
        var members = configs.stream().map(servers::launch).toList();
        members.forEach(ServerProcess::awaitReady);
        return new Members<>(members);
    }

    /** Adds a process that has been started. */
    protected void add(M member) {
        members.add(member);
    }

    /** All members, in the order of their first start. */
    public List<M> members() {
        return List.copyOf(members);
    }

    /** A member by its index, from 0. */
    public M member(int index) {
        return members.get(index);
    }

    /** The members whose processes are alive and not paused. */
    public List<M> running() {
        return members.stream()
                .filter(member -> member.isAlive() && !member.isPaused())
                .toList();
    }

    /** The endpoints of all members, separated by commas. */
    public String endpoints() {
        return members.stream().map(ServerProcess::endpoint).collect(Collectors.joining(","));
    }

    /**
     * The running member that reports itself as the leader of the newest term. Waits for an election if there is none.
     */
    public M leader() {
        return Await.pollSlowly("a leader", () -> {
            var leadersByTerm = new TreeMap<Long, M>();
            for (var member : running()) {
                member.status()
                        .filter(status ->
                                status.getLeader() == status.getHeader().getMemberId())
                        .ifPresent(status -> leadersByTerm.put(status.getRaftTerm(), member));
            }
            return Optional.ofNullable(leadersByTerm.lastEntry()).map(Map.Entry::getValue);
        });
    }

    /** Waits until another member is the leader. */
    public void awaitOtherLeader(M former) {
        Await.pollSlowly(
                "another leader than " + former, () -> Optional.of(leader()).filter(now -> now != former));
    }

    /** The running members other than the leader. */
    public List<M> followers() {
        var leader = leader();
        return running().stream().filter(member -> member != leader).toList();
    }

    /** A running member other than the leader. */
    public M follower() {
        return followers().getFirst();
    }

    /** The newest term of the running members. If it changes, there was an election. */
    public long term() {
        return running().stream()
                .mapToLong(member -> member.awaitStatus().getRaftTerm())
                .max()
                .orElseThrow();
    }

    /**
     * Runs steps that assume a stable leader. A machine that stalls causes elections, so steps that fail during an
     * election run again, at most three times in all.
     */
    public void inOneTerm(Runnable steps) {
        for (int i = 1; ; i++) {
            long before = term();
            try {
                steps.run();
                return;
            } catch (AssertionError | StatusRuntimeException failure) {
                if (i == TRIES || term() == before) throw failure;
            }
        }
    }

    /** Waits until all running members have applied the same entries, and their hashes of the history are equal. */
    public void awaitEqualHashes() {
        awaitEqualHashes(running());
    }

    /** Waits as above, for members that were started one by one. */
    public static void awaitEqualHashes(List<? extends ServerProcess> members) {
        Await.pollSlowly("equal hashes", () -> {
            try {
                var hashes = members.stream().map(Members::revisionAndHash).collect(Collectors.toSet());
                return Optional.of(hashes).filter(different -> different.size() == 1);
            } catch (StatusRuntimeException e) {
                return Optional.empty();
            }
        });
    }

    private static String revisionAndHash(ServerProcess member) {
        try (var client = member.connect()) {
            var hash = client.hashKv(0);
            return hash.getHeader().getRevision() + " " + hash.getHash();
        }
    }
}
