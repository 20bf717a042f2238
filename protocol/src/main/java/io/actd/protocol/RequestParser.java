package io.actd.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import java.util.ArrayDeque;
import java.util.function.UnaryOperator;

/**
 * Parses requests and commands without copying large values. If a request consists mostly of the values that it puts,
 * these refer to the parsed array. All other fields are copied, because a key or a request ID that is kept would
 * otherwise keep the memory of the whole request. Thread-safe.
 *
 * @param recursionLimit how deeply messages may nest
 */
public record RequestParser<M extends Message>(Parser<M> parser, int recursionLimit) {
    /** Below this size, copying a value is faster than parsing the other fields twice. */
    private static final int MIN_ALIASED_BYTES = 8 << 10;

    /**
     * Parses the array from this offset to its end. The array must not change afterwards.
     *
     * @throws InvalidProtocolBufferException if the message is malformed, or nests too deeply
     */
    public M parse(byte[] bytes, int offset) throws InvalidProtocolBufferException {
        int length = bytes.length - offset;
        if (length >= MIN_ALIASED_BYTES) {
            var in = UnsafeByteOperations.unsafeWrap(bytes, offset, length).newCodedInput();
            in.enableAliasing(true);
            var values = new ArrayDeque<ByteString>();
            var rest = replaceValues(parse(in), value -> {
                values.add(value);
                return ByteString.EMPTY;
            });
            // Not the size of the rest, which lacks the fields that a later occurrence has replaced.
            if (values.stream().mapToLong(ByteString::size).sum() > length - length / 8) {
                var copied = parse(CodedInputStream.newInstance(rest.toByteArray()));
                return replaceValues(copied, empty -> values.remove());
            }
        }
        return parse(CodedInputStream.newInstance(bytes, offset, length));
    }

    private M parse(CodedInputStream in) throws InvalidProtocolBufferException {
        in.setRecursionLimit(recursionLimit);
        var message = parser.parseFrom(in);
        in.checkLastTagWas(0);
        return message;
    }

    /** Replaces the values of all puts in their order, except for those in a nested txn. */
    @SuppressWarnings("unchecked") // each case returns the type that it has matched
    private static <T extends Message> T replaceValues(T message, UnaryOperator<ByteString> replacement) {
        if (message instanceof PutRequest put) {
            return (T)
                    put.toBuilder().setValue(replacement.apply(put.getValue())).build();
        }
        if (message instanceof RequestOp op && op.hasRequestPut()) {
            return (T) op.toBuilder()
                    .setRequestPut(replaceValues(op.getRequestPut(), replacement))
                    .build();
        }
        if (message instanceof TxnRequest txn) {
            var replaced = txn.toBuilder().clearSuccess().clearFailure();
            txn.getSuccessList().forEach(op -> replaced.addSuccess(replaceValues(op, replacement)));
            txn.getFailureList().forEach(op -> replaced.addFailure(replaceValues(op, replacement)));
            return (T) replaced.build();
        }
        if (message instanceof InternalRaftRequest entry && entry.hasPut()) {
            return (T) entry.toBuilder()
                    .setPut(replaceValues(entry.getPut(), replacement))
                    .build();
        }
        if (message instanceof InternalRaftRequest entry && entry.hasTxn()) {
            return (T) entry.toBuilder()
                    .setTxn(replaceValues(entry.getTxn(), replacement))
                    .build();
        }
        return message;
    }
}
