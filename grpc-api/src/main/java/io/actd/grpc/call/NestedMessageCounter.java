package io.actd.grpc.call;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.actd.protocol.EtcdError;
import io.actd.requests.RpcException;
import java.io.IOException;
import java.util.ArrayDeque;

/**
 * Counts the nested messages of one request before they are parsed. A message of two bytes takes about a hundred on the
 * heap, so the limit on the size of a request does not bound its memory. Only a Txn or a Decode can have many.
 */
public final class NestedMessageCounter {
    /** About 5 % of the heap, and never less than the operations that a Txn may have by default. */
    private static final long MAX = Math.max(40_000, Runtime.getRuntime().maxMemory() / 2048);

    private record Enclosing(Descriptor type, int limit) {}

    private long count;

    /** Counts one message. Throws {@link RpcException} if there are too many. */
    public void add() {
        if (++count > MAX) throw new RpcException(EtcdError.TOO_MANY_OPS);
    }

    /** Returns whether an encoded message of this size can exceed the limit. */
    public static boolean mayExceed(int bytes) {
        return bytes / 2 > MAX;
    }

    /** Counts the nested messages of an encoded message. Throws {@link RpcException} if there are too many. */
    public static void check(Descriptor root, CodedInputStream in) throws IOException {
        var messages = new NestedMessageCounter();
        var enclosing = new ArrayDeque<Enclosing>();
        var type = root;
        for (int tag = in.readTag(); tag != 0 || !enclosing.isEmpty(); tag = in.readTag()) {
            var field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (tag == 0) {
                var outer = enclosing.pop();
                type = outer.type();
                in.popLimit(outer.limit());
            } else if (field != null
                    && field.getType() == FieldDescriptor.Type.MESSAGE
                    && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                messages.add();
                enclosing.push(new Enclosing(type, in.pushLimit(in.readRawVarint32())));
                type = field.getMessageType();
            } else {
                in.skipField(tag);
            }
        }
    }
}
