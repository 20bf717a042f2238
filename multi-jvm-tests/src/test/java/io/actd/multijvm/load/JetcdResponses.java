package io.actd.multijvm.load;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.mvcc.KeyValue;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Response;
import io.etcd.jetcd.kv.GetResponse;

/** Converts jetcd's responses to the messages that the checkers use. */
final class JetcdResponses {
    private JetcdResponses() {}

    static PutResponse of(io.etcd.jetcd.kv.PutResponse put) {
        return PutResponse.newBuilder().setHeader(header(put)).build();
    }

    static RangeResponse of(GetResponse get) {
        return RangeResponse.newBuilder()
                .setHeader(header(get))
                .addAllKvs(get.getKvs().stream().map(JetcdResponses::keyValue).toList())
                .setMore(get.isMore())
                .setCount(get.getCount())
                .build();
    }

    private static ResponseHeader header(Response response) {
        return ResponseHeader.newBuilder()
                .setRevision(response.getHeader().getRevision())
                .setRaftTerm(response.getHeader().getRaftTerm())
                .build();
    }

    private static KeyValue keyValue(io.etcd.jetcd.KeyValue keyValue) {
        return KeyValue.newBuilder()
                .setKey(bytes(keyValue.getKey()))
                .setValue(bytes(keyValue.getValue()))
                .setCreateRevision(keyValue.getCreateRevision())
                .setModRevision(keyValue.getModRevision())
                .setVersion(keyValue.getVersion())
                .setLease(keyValue.getLease())
                .build();
    }

    static ByteString bytes(ByteSequence bytes) {
        return ByteString.copyFrom(bytes.getBytes());
    }

    static ByteSequence sequence(ByteString bytes) {
        return ByteSequence.from(bytes.toByteArray());
    }
}
