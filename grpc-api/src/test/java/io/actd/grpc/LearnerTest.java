package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.Empty;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberAddResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.Rpc;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.SnapshotResponse;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.election.Elections;
import io.actd.protocol.health.HealthOuterClass;
import io.actd.protocol.lock.Locks;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Spec M-14: what a learner serves, and that it rejects everything else. */
class LearnerTest {
    /** The methods that a learner serves even for an empty request. */
    private static final List<String> SERVED =
            List.of("etcdserverpb.Maintenance.Status", "etcdserverpb.Maintenance.Snapshot");

    private static TestServer server;
    private static TestCalls calls;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var view = new CompletableFuture<FaultInjectingMember>();
        server = TestServer.start(dir, TestApiConfig.defaults("3.6.0"), ApiMetrics.NONE, 2L << 30, api -> {
            view.complete(new FaultInjectingMember(api));
            return view.join();
        });
        calls = new TestCalls(server);
        calls.put("k", "v");
        var request = MemberAddRequest.newBuilder()
                .addPeerURLs("http://127.0.0.1:1")
                .setIsLearner(true)
                .build();
        var added = server.call("etcdserverpb.Cluster/MemberAdd", request, MemberAddResponse.getDefaultInstance());
        view.join().impersonate(added.getMember().getID());
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    private static Stream<MethodDescriptor> everythingElse() {
        return Stream.of(
                        Rpc.getDescriptor(),
                        Locks.getDescriptor(),
                        Elections.getDescriptor(),
                        HealthOuterClass.getDescriptor())
                .flatMap(file -> file.getServices().stream())
                .map(ServiceDescriptor::getMethods)
                .flatMap(List::stream)
                .filter(method -> !SERVED.contains(method.getFullName()));
    }

    @ParameterizedTest
    @MethodSource("everythingElse")
    void everyOtherCall_isRejected(MethodDescriptor method) {
        var name = method.getService().getFullName() + "/" + method.getName();
        var none = Empty.getDefaultInstance(); // an empty message parses as any request
        var called = TestServer.method(MethodType.SERVER_STREAMING, name, none, none);
        var options = CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS);
        assertEquals(
                "FAILED_PRECONDITION etcdserver: rpc not supported for learner",
                errorOf(() -> ClientCalls.blockingServerStreamingCall(server.channel(), called, options, none)
                        .next()));
    }

    @Test
    void snapshot_isServed() {
        var request = SnapshotRequest.getDefaultInstance();
        var called = TestServer.method(
                MethodType.SERVER_STREAMING,
                "etcdserverpb.Maintenance/Snapshot",
                request,
                SnapshotResponse.getDefaultInstance());
        assertTrue(ClientCalls.blockingServerStreamingCall(server.channel(), called, CallOptions.DEFAULT, request)
                .hasNext());
    }

    @Test
    void serializableRange_isServed() {
        var request = RangeRequest.newBuilder().setKey(bytes("k")).setSerializable(true);
        assertEquals(bytes("v"), calls.range(request.build()).getKvs(0).getValue());
    }

    @Test
    void status_isServed() { // spec MT-10
        var status = server.call(
                "etcdserverpb.Maintenance/Status",
                StatusRequest.getDefaultInstance(),
                StatusResponse.getDefaultInstance());
        assertTrue(status.getIsLearner());
    }
}
