package io.actd.extensions.requestid;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.option.Options;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation.Result;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.range.DeferredResponse;
import io.actd.statemachine.range.DeferredResponse.Read;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the result of a command for its retries: an error, or a response without its header and key-values. The
 * key-values stay in the store's history, so the record says only where to read them. A plain Put takes about 6 bytes.
 */
final class ResultCodec {
    /** Above this size, only the revision of a response is kept. */
    static final int MAX_BYTES = 64 << 10;

    /**
     * The same for a tenant near its limit, because evicted results take space until the storage engine reclaims them.
     */
    static final int REDUCED_MAX_BYTES = 1 << 10;

    private static final int MAX_DETAIL_CHARS = 1024;
    /** Twice the depth of a txn, which {@code --max-txn-ops} limits. */
    private static final int RECURSION_LIMIT = 1000;

    private static final int BUFFER_BYTES = 64;

    // [persistent] The first number of a record is one of these, or the option result_number of the response.
    private static final int FAILURE = 127;
    private static final int REVISION_ONLY = 126;

    /** Writes the rest of a record. */
    private interface Fields {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    private ResultCodec() {}

    static byte[] encode(Outcome.Failure failure) {
        var detail = Ascii.truncate(failure.detail(), MAX_DETAIL_CHARS, "");
        return encode(FAILURE, failure.error().number(), out -> out.writeStringNoTag(detail));
    }

    /**
     * Encodes a result to keep. Only the revision is kept if the result exceeds {@code maxBytes} or has an unknown
     * type.
     *
     * @param revision the store's revision after the command
     */
    static byte[] encode(Result result, long revision, int maxBytes) {
        var response = result.response();
        var deferred = result.deferred();
        var options = response.getDescriptorForType().getOptions();
        if (options.hasExtension(Options.resultNumber)) {
            var record = encode(options.getExtension(Options.resultNumber), revision, out -> {
                out.writeMessageNoTag(
                        response.toBuilder().clearField(header(response)).build());
                if (deferred != null) {
                    for (var read : deferred.reads()) write(read, out);
                }
            });
            if (record.length <= maxBytes) return record;
        }
        return encode(REVISION_ONLY, revision, out -> {});
    }

    private static byte[] encode(int type, long number, Fields rest) {
        var bytes = ByteString.newOutput(BUFFER_BYTES);
        var out = CodedOutputStream.newInstance(bytes, BUFFER_BYTES);
        try {
            out.writeUInt32NoTag(type);
            out.writeUInt64NoTag(number);
            rest.writeTo(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteString().toByteArray();
    }

    private static void write(@Nullable Read read, CodedOutputStream out) throws IOException {
        out.writeBoolNoTag(read != null);
        if (read == null) return;
        out.writeUInt64NoTag(read.revision().main());
        out.writeUInt32NoTag(read.revision().subLimit());
        out.writeMessageNoTag(read.request());
    }

    /** Returns the result without its effects. It fails with RESULT_UNAVAILABLE if it cannot be complete. */
    static Result decode(ByteBuffer record, Command command, State state) {
        var store = state.store();
        var in = CodedInputStream.newInstance(record);
        try {
            int type = in.readUInt32();
            if (type == FAILURE) throw new RequestException(EtcdError.of(in.readUInt32()), in.readString());
            long revision = in.readUInt64();
            if (type == REVISION_ONLY) throw unavailable(revision, "too large to keep");
            var body = in.readBytes().newCodedInput();
            body.setRecursionLimit(RECURSION_LIMIT);
            var empty = command.emptyResponse();
            // Only a request with the same hash as another kind of request gets here with the wrong type.
            if (empty == null || empty.getDescriptorForType().getOptions().getExtension(Options.resultNumber) != type) {
                throw new RequestException(EtcdError.REQUEST_ID_REUSED);
            }
            var response = empty.newBuilderForType().mergeFrom(body).setField(header(empty), state.header(revision));
            List<@Nullable Read> reads = new ArrayList<>();
            while (!in.isAtEnd()) {
                var read = read(in);
                if (read != null && read.revision().complete() < store.compactedRevision()) {
                    throw unavailable(revision, "compacted");
                }
                reads.add(read);
            }
            return reads.stream().allMatch(Objects::isNull)
                    ? Result.of(response)
                    : Result.of(new DeferredResponse(store, response.build(), reads));
        } catch (IOException e) {
            throw new IllegalStateException("unreadable record in bucket requests", e);
        }
    }

    private static @Nullable Read read(CodedInputStream in) throws IOException {
        if (!in.readBool()) return null;
        return Read.at(in.readUInt64(), in.readUInt32(), RangeRequest.parseFrom(in.readBytes()));
    }

    private static RequestException unavailable(long revision, String reason) {
        return new RequestException(EtcdError.RESULT_UNAVAILABLE, reason + ", revision " + revision);
    }

    private static FieldDescriptor header(Message response) {
        return response.getDescriptorForType().findFieldByNumber(PutResponse.HEADER_FIELD_NUMBER);
    }
}
