package io.actd.multijvm.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;

/** A client that needs disk space for two keys and a lease, to test a nearly full disk (spec MT-3, MT-4, MT-7). */
public final class DiskSpaceClient implements AutoCloseable {
    private static final long LEASE = 7;
    private static final long TTL_SECONDS = 600;

    private final EtcdClient client;

    /** Connects to that server. */
    public DiskSpaceClient(ClusterMember server) {
        client = server.connect();
    }

    /** Writes the keys and grants the lease, which must succeed. */
    public void writeData() {
        client.call(LeaseGrpc.getLeaseGrantMethod(), grant(LEASE));
        client.call(KVGrpc.getPutMethod(), put("a"));
        client.call(KVGrpc.getPutMethod(), put("k"));
    }

    /** Sends every kind of request that needs space. Each must be rejected. */
    public void assertWritesRejected() {
        RequestOp.Builder putting = RequestOp.newBuilder().setRequestPut(put("refused"));
        assertRejected(KVGrpc.getPutMethod(), put("refused"));
        assertRejected(
                KVGrpc.getTxnMethod(),
                TxnRequest.newBuilder().addSuccess(putting).build());
        assertRejected(
                KVGrpc.getTxnMethod(),
                TxnRequest.newBuilder().addFailure(putting).build());
        assertRejected(LeaseGrpc.getLeaseGrantMethod(), grant(LEASE + 1));
    }

    private <Q extends Message, R extends Message> void assertRejected(MethodDescriptor<Q, R> method, Q request) {
        assertEquals(
                "RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded",
                assertThrows(StatusRuntimeException.class, () -> callWithRetries(method, request))
                        .getMessage());
    }

    /** Checks that reads still work. */
    public void assertReadable() {
        callWithRetries(KVGrpc.getRangeMethod(), get());
    }

    /** Makes an idempotent call, and retries while the server is unavailable. */
    private <Q extends Message, R extends Message> R callWithRetries(MethodDescriptor<Q, R> method, Q request) {
        return Await.retry(method.getFullMethodName(), () -> client.call(method, request));
    }

    /** Checks that the data of {@link #writeData} exists: a key can be read and the lease can be kept alive. */
    public void assertDataPresent() {
        assertEquals(
                "of k",
                client.call(KVGrpc.getRangeMethod(), get()).getKvs(0).getValue().toStringUtf8());
        LeaseKeepAliveRequest alive =
                LeaseKeepAliveRequest.newBuilder().setID(LEASE).build();
        assertTrue(client.first(LeaseGrpc.getLeaseKeepAliveMethod(), alive).getTTL() > 0);
    }

    /** Sends every kind of request that frees space: revoke, delete and compact. Each must succeed. */
    public void freeSpace() {
        client.call(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(LEASE).build());
        assertEquals(1, client.call(KVGrpc.getDeleteRangeMethod(), delete()).getDeleted());
        TxnRequest deletes = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete()))
                .build();
        long revision = client.call(KVGrpc.getTxnMethod(), deletes).getHeader().getRevision();
        client.call(
                KVGrpc.getCompactMethod(),
                CompactionRequest.newBuilder()
                        .setRevision(revision)
                        .setPhysical(true)
                        .build());
    }

    private static LeaseGrantRequest grant(long lease) {
        return LeaseGrantRequest.newBuilder().setID(lease).setTTL(TTL_SECONDS).build();
    }

    private static PutRequest put(String key) {
        return PutRequest.newBuilder()
                .setKey(EtcdClient.bytes(key))
                .setValue(EtcdClient.bytes("of " + key))
                .build();
    }

    private static DeleteRangeRequest delete() {
        return DeleteRangeRequest.newBuilder().setKey(EtcdClient.bytes("a")).build();
    }

    private static RangeRequest get() {
        return RangeRequest.newBuilder().setKey(EtcdClient.bytes("k")).build();
    }

    @Override
    public void close() {
        client.close();
    }
}
