package io.actd.bench;

import com.google.common.io.Closer;
import com.google.protobuf.ByteString;
import io.actd.bench.ServerUnderTest.Members;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.actd.testkit.TcpProxy;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Times single calls on three members whose peer connections are delayed, in units of their round-trip time. */
final class RoundTripBenchmark implements AlternatingRuns.Benchmark {
    private static final Duration ROUND_TRIP = Duration.ofMillis(100);
    private static final int CALLS = 11;
    private static final int LEASE_SECONDS = 600;

    @Override
    public void run(AlternatingRuns.Server server, ServerUnderTest cluster, AlternatingRuns.Recorder recorder)
            throws IOException, InterruptedException {
        var link = new TcpProxy.Link();
        link.delay(ROUND_TRIP.dividedBy(2));
        var route = Optional.of(new TcpProxy.Route(link, link));
        try (var proxies = Closer.create()) {
            for (int port : cluster.ports(Members.ALL)) {
                var proxy = proxies.register(new TcpProxy(cluster.peerUrl(port), connection -> route));
                cluster.advertisePeerUrl(port, proxy.url());
            }
            cluster.start(server.launcher(), server.flags());
            recorder.add(
                    "member",
                    "follower",
                    measure(cluster.ports(Members.FOLLOWER).getFirst()));
            recorder.add("member", "leader", measure(cluster.leaderPort()));
        }
    }

    private static Map<String, Double> measure(int port) {
        var channel = ServerUnderTest.channel(port);
        try {
            var grant = LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build();
            long lease = ServerUnderTest.call(channel, LeaseGrpc.getLeaseGrantMethod(), grant)
                    .getID();
            var keepAlive = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
            var figures = new LinkedHashMap<String, Double>();
            figures.put("Put", roundTrips(channel, KVGrpc.getPutMethod(), () -> Workloads.HOT_PUT));
            figures.put("linearizable Get", roundTrips(channel, KVGrpc.getRangeMethod(), () -> Workloads.HOT_GET));
            figures.put("Lock", roundTrips(channel, LockGrpc.getLockMethod(), () -> freeLock(lease)));
            figures.put("keep-alive", roundTrips(channel, LeaseGrpc.getLeaseKeepAliveMethod(), () -> keepAlive));
            return figures;
        } finally {
            channel.shutdownNow();
        }
    }

    private static LockRequest freeLock(long lease) {
        var name = ByteString.copyFromUtf8(UUID.randomUUID().toString());
        return LockRequest.newBuilder().setName(name).setLease(lease).build();
    }

    /** Returns the median duration of consecutive calls, rounded to a tenth of a round trip. */
    private static <Q> double roundTrips(Channel channel, MethodDescriptor<Q, ?> method, Supplier<Q> requests) {
        var nanos = Stream.generate(requests).limit(CALLS).map(request -> {
            long start = System.nanoTime();
            ServerUnderTest.call(channel, method, request);
            return System.nanoTime() - start;
        });
        return Math.round(10.0 * Table.median(nanos.toList(), Long::doubleValue) / ROUND_TRIP.toNanos()) / 10.0;
    }

    String describe() {
        return "a round trip of " + ROUND_TRIP.toMillis() + " ms, and " + CALLS + " calls of each kind";
    }
}
