package io.actd.multijvm.server;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The member processes of one cluster; {@link Servers} kills them. */
public final class Members {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int TRIES = 3;

    private final List<ServerProcess> members;

    private Members(List<ServerProcess> members) {
        this.members = members;
    }

    /** Bootstraps a cluster of members {@code m1}, {@code m2}… and returns once all serve clients. */
    public static Members start(Servers servers, int size, String... flags) {
        return start(servers, Map.of(), size, flags);
    }

    /** Bootstraps a cluster as above, with more environment variables for each member. */
    public static Members start(Servers servers, Map<String, String> environment, int size, String... flags) {
        Members cluster = launch(servers, environment, size, flags);
        cluster.members.forEach(ServerProcess::awaitReady);
        return cluster;
    }

    /** Bootstraps a cluster of members {@code m1}, {@code m2}… without waiting. */
    public static Members launch(Servers servers, int size, String... flags) {
        return launch(servers, Map.of(), size, flags);
    }

    private static Members launch(Servers servers, Map<String, String> environment, int size, String... flags) {
        return new Members(servers.configureCluster(ServerUnderTest.underTest(), size, flags).stream()
                .map(config -> servers.launch(config.withEnvironment(environment)))
                .toList());
    }

    /** All members, in the order of their names. */
    public List<ServerProcess> members() {
        return members;
    }

    /** A member by its index, from 0. */
    public ServerProcess member(int index) {
        return members.get(index);
    }

    /** The members whose processes run. */
    public List<ServerProcess> running() {
        return members.stream().filter(ServerProcess::isAlive).toList();
    }

    /** Endpoints of all members, separated by commas. */
    public String endpoints() {
        return members.stream().map(ServerProcess::endpoint).collect(Collectors.joining(","));
    }

    /** The leader, as soon as a running member reports that it is one. */
    public ServerProcess leader() {
        return Await.value("a leader", TIMEOUT, () -> running().stream()
                .filter(member -> status(member)
                        .filter(s -> s.getLeader() == s.getHeader().getMemberId())
                        .isPresent())
                .findFirst());
    }

    /** A running member other than the leader. */
    public ServerProcess follower() {
        ServerProcess leader = leader();
        return running().stream().filter(member -> member != leader).findFirst().orElseThrow();
    }

    /** The status of a member, if it responds. */
    public static Optional<StatusResponse> status(ServerProcess member) {
        try (EtcdClient client = EtcdClient.connect(member.endpoint())) {
            return Optional.of(client.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()));
        } catch (StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    /** The status of a member, as soon as it responds. */
    public static StatusResponse awaitStatus(ServerProcess member) {
        return Await.value("status of " + member.config().name(), TIMEOUT, () -> status(member));
    }

    /** The id of a running member. */
    public static long id(ServerProcess member) {
        return awaitStatus(member).getHeader().getMemberId();
    }

    /** Puts a key. Retries while there is no leader, so the put may be executed more than once. */
    public static PutResponse put(ServerProcess at, String key, String value) {
        try (EtcdClient client = EtcdClient.connect(at.endpoint())) {
            return Await.retry(key + " is put", TIMEOUT, () -> client.put(key, value));
        }
    }

    /** Makes a linearizable read at this member, as soon as there is a leader. */
    public static String get(ServerProcess at, String key) {
        try (EtcdClient client = EtcdClient.connect(at.endpoint())) {
            return Await.retry(key + " is read", TIMEOUT, () -> client.get(key))
                    .getKvs(0)
                    .getValue()
                    .toStringUtf8();
        }
    }

    /** The number of puts that a member has applied, in a test that makes no other changes: each made one revision. */
    public static long puts(ServerProcess member) {
        return awaitStatus(member).getHeader().getRevision() - 1;
    }

    /** The newest term of the running members. If it changes, there was an election. */
    public long term() {
        return running().stream()
                .mapToLong(member -> awaitStatus(member).getRaftTerm())
                .max()
                .orElseThrow();
    }

    /** Runs these steps. If they fail and there was an election meanwhile, runs them again, at most three times in all. */
    public void inOneTerm(Runnable steps) {
        for (int i = 1; ; i++) {
            long before = term();
            try {
                steps.run();
                return;
            } catch (AssertionError | StatusRuntimeException failure) {
                if (i == TRIES || term() == before) {
                    throw failure;
                }
            }
        }
    }

    /** Waits until all running members have applied the same entries and their hashes of the history are equal. */
    public void awaitEqualHashes() {
        awaitEqualHashes(running());
    }

    /** Waits as above, for members that were started one by one. */
    public static void awaitEqualHashes(List<ServerProcess> members) {
        Await.until("equal hashes", TIMEOUT, () -> {
            try {
                return members.stream()
                                .map(member -> {
                                    try (EtcdClient client =
                                            EtcdClient.connect(member.config().clientUrl(), TIMEOUT)) {
                                        var hash = client.hashKv(0);
                                        return hash.getHeader().getRevision() + " " + hash.getHash();
                                    }
                                })
                                .distinct()
                                .count()
                        == 1;
            } catch (StatusRuntimeException e) {
                return false;
            }
        });
    }
}
