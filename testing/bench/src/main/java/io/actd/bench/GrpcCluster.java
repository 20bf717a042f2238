package io.actd.bench;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.testkit.ExternalMember;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;

/** A cluster of actd or etcd. */
record GrpcCluster(ServerUnderTest server) implements Cluster {
    @Override
    public String name() {
        return server.name;
    }

    int port(int member) {
        return server.ports(ServerUnderTest.Members.ALL).get(member);
    }

    @Override
    public ExternalMember process(int member) {
        return server.process(member);
    }

    @Override
    public int leader() {
        return server.ports(ServerUnderTest.Members.ALL).indexOf(server.leaderPort());
    }

    @Override
    public long term(int member) {
        return ServerUnderTest.status(port(member)).getRaftTerm();
    }

    @Override
    public void awaitServing(int member) {
        server.awaitServing(member);
    }

    /** Whether {@code /livez} succeeds within two seconds. */
    boolean isLive(int member) {
        try {
            var url = URI.create(server.url(port(member)) + "/livez").toURL();
            var connection = (HttpURLConnection) url.openConnection();
            connection.setReadTimeout(2000);
            return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public GrpcClient connect(int member) {
        return new GrpcClient(ServerUnderTest.channel(port(member)));
    }

    record GrpcClient(ManagedChannel channel) implements Client {
        @Override
        public void write(byte[] value) {
            put("value", value);
        }

        void put(String key, byte[] value) {
            var request =
                    PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(ByteString.copyFrom(value));
            call(KVGrpc.getPutMethod(), request.build());
        }

        @Override
        public void read() {
            call(KVGrpc.getRangeMethod(), Workloads.HOT_GET);
        }

        long grantLease(int seconds) {
            var request = LeaseGrantRequest.newBuilder().setTTL(seconds).build();
            return call(LeaseGrpc.getLeaseGrantMethod(), request).getID();
        }

        /** Also throws if the lease has expired. */
        void renew(long lease) {
            var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
            if (call(LeaseGrpc.getLeaseKeepAliveMethod(), request).getTTL() <= 0)
                throw new IllegalStateException("the lease has expired");
        }

        private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
            return ClientCalls.blockingUnaryCall(
                    channel, method, CallOptions.DEFAULT.withDeadlineAfter(DEADLINE), request);
        }

        @Override
        public void close() {
            channel.shutdownNow();
        }
    }
}
