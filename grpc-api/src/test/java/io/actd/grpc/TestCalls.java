package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;

import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.CompactionResponse;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;

/** Shorthands for the most common calls. */
public record TestCalls(TestServer server) {
    /** Returns a channel that adds this metadata to every call. */
    public static Channel with(Channel channel, String name, String value) {
        var metadata = new Metadata();
        metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
    }

    /** Returns a channel that calls as this user, whose password must be "pw". */
    public static Channel login(Channel channel, String user) {
        var request = AuthenticateRequest.newBuilder().setName(user).setPassword("pw");
        return with(
                channel,
                "token",
                AuthGrpc.newBlockingStub(channel).authenticate(request.build()).getToken());
    }

    public PutResponse put(String key, String value) {
        return put(PutRequest.newBuilder()
                .setKey(bytes(key))
                .setValue(bytes(value))
                .build());
    }

    public PutResponse put(PutRequest request) {
        return server.call("etcdserverpb.KV/Put", request, PutResponse.getDefaultInstance());
    }

    public RangeResponse get(String key) {
        return range(RangeRequest.newBuilder().setKey(bytes(key)).build());
    }

    public RangeResponse range(RangeRequest request) {
        return server.call("etcdserverpb.KV/Range", request, RangeResponse.getDefaultInstance());
    }

    public DeleteRangeResponse delete(DeleteRangeRequest request) {
        return server.call("etcdserverpb.KV/DeleteRange", request, DeleteRangeResponse.getDefaultInstance());
    }

    public TxnResponse txn(TxnRequest request) {
        return server.call("etcdserverpb.KV/Txn", request, TxnResponse.getDefaultInstance());
    }

    public CompactionResponse compact(long revision, boolean physical) {
        return server.call(
                "etcdserverpb.KV/Compact",
                CompactionRequest.newBuilder()
                        .setRevision(revision)
                        .setPhysical(physical)
                        .build(),
                CompactionResponse.getDefaultInstance());
    }

    public LeaseGrantResponse grant(long ttlSeconds, long id) {
        return server.call(
                "etcdserverpb.Lease/LeaseGrant",
                LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).setID(id).build(),
                LeaseGrantResponse.getDefaultInstance());
    }
}
