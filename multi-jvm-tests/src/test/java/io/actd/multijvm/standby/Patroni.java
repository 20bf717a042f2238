package io.actd.multijvm.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Ports;
import io.actd.testkit.Programs;
import io.actd.testkit.TestSize;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/** One node of Patroni with Debian's PostgreSQL. */
final class Patroni implements AutoCloseable {
    private static final int TTL_SECONDS = 30;
    private static final int LOOP_SECONDS = 2;
    private static final String LEADER_KEY = "/service/test/leader";

    /** At the full size, the renewals take longer than the TTL. */
    private static final int RENEWALS = TestSize.of(2, TTL_SECONDS / LOOP_SECONDS + 1);

    private final int restPort = Ports.free();
    private final Path config;
    private final ExternalMember process;
    private String store;

    /** @param store {@code host:port} of a member of etcd or actd */
    Patroni(Path directory, String store) throws IOException {
        this.store = store;
        Programs.require("pg_createcluster");
        var binaries = new File("/usr/lib/postgresql").listFiles()[0] + "/bin";
        config = Files.writeString(directory.resolve("patroni.yml"), """
                scope: test
                name: first
                etcd3: {hosts: "%s"}
                restapi: {listen: "127.0.0.1:%d", connect_address: "127.0.0.1:%<d"}
                bootstrap:
                  dcs: {ttl: %d, loop_wait: %d, retry_timeout: 14}
                  initdb: [no-sync, {locale: C}]
                postgresql:
                  listen: 127.0.0.1:%d
                  connect_address: 127.0.0.1:%<d
                  bin_dir: %s
                  data_dir: %s/data
                  pgpass: %<s/pgpass
                  parameters: {unix_socket_directories: "%<s", shared_buffers: 16MB}
                  authentication: {superuser: {username: postgres}, replication: {username: copier}}
                """.formatted(
                        store, restPort, TTL_SECONDS, LOOP_SECONDS, Ports.free(), binaries, directory));
        var command = new ArrayList<>(List.of(
                "env", "--chdir=" + directory, Programs.require("patroni").toString(), config.toString()));
        if (System.getProperty("user.name").equals("root")) { // as which PostgreSQL refuses to run
            Files.setOwner(
                    directory,
                    directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("postgres"));
            command.addAll(0, List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"));
        }
        process = new ExternalMember(command, Map.of(), directory.resolve("patroni.log"));
    }

    /** Restarts Patroni with another store, as the tutorial says. The pause keeps PostgreSQL running. */
    void moveTo(String other) throws IOException {
        patronictl("pause");
        process.terminate();
        Files.writeString(config, Files.readString(config).replace(store, other));
        store = other;
        process.relaunch();
        process.log().await("PAUSE: ", Await.TIMEOUT);
        patronictl("resume");
    }

    private void patronictl(String command) {
        var result = ExternalCommand.run(
                List.of(Programs.require("patronictl").toString(), "-c", config.toString(), command, "--wait"),
                Map.of(),
                "");
        assertEquals(0, result.exitCode(), result.all());
    }

    /** Returns the start time of PostgreSQL, and the revision at which Patroni has become the leader. */
    List<Object> awaitPrimary() throws IOException {
        process.log().await("the leader with the lock", Await.TIMEOUT);
        try (var client = EtcdClient.connect(store);
                var status = URI.create("http://127.0.0.1:" + restPort + "/primary")
                        .toURL()
                        .openStream()) {
            return List.of(
                    new ObjectMapper().readTree(status).required("postmaster_start_time"),
                    client.get(LEADER_KEY).getKvs(0).getCreateRevision());
        }
    }

    /** Waits until the store has renewed the lease of the leader key several times, each of which raises its TTL. */
    void awaitRenewals() {
        try (var client = EtcdClient.connect(store)) {
            var request = LeaseTimeToLiveRequest.newBuilder()
                    .setID(client.get(LEADER_KEY).getKvs(0).getLease())
                    .build();
            var lastTtl = new AtomicLong(Long.MAX_VALUE);
            for (int i = 0; i < RENEWALS; i++) {
                Await.pollSlowly("a renewal of Patroni's lease", () -> {
                    long ttl = Await.retry("the TTL", () -> client.call(LeaseGrpc.getLeaseTimeToLiveMethod(), request))
                            .getTTL();
                    return ttl > lastTtl.getAndSet(ttl) ? Optional.of(ttl) : Optional.empty();
                });
            }
        }
    }

    String log() {
        return process.log().tail(100_000);
    }

    /** Only a graceful stop also ends PostgreSQL. */
    @Override
    public void close() {
        if (process.isAlive()) process.terminate();
        process.close();
    }
}
