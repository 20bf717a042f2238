package io.actd.e2e.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.GeneratedMessageV3;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.LeaseRevokeResponse;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import java.util.List;

/** Sets and reads fields that jetcd's messages do not have yet, by their numbers (wire.md §3, §4). */
public final class NewerFields {
    private static final int CREATE_WATCH_ID = 7;
    private static final int CREATE_FRAGMENT = 8;
    private static final int RESPONSE_FRAGMENT = 7;
    private static final int COMPARE_LEASE = 8;
    /** Number of target LEASE in a compare. */
    public static final int LEASE_TARGET = 4;

    private static final int LEASES = 2;

    /** The LeaseLeases call. Its request is empty, and {@link #leases} reads the leases from its answer. */
    public static final MethodDescriptor<StatusRequest, LeaseRevokeResponse> LEASE_LEASES =
            MethodDescriptor.<StatusRequest, LeaseRevokeResponse>newBuilder()
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .setFullMethodName("etcdserverpb.Lease/LeaseLeases")
                    .setRequestMarshaller(ProtoUtils.marshaller(StatusRequest.getDefaultInstance()))
                    .setResponseMarshaller(ProtoUtils.marshaller(LeaseRevokeResponse.getDefaultInstance()))
                    .build();

    private NewerFields() {}

    /** The encoded lease statuses of an answer to {@link #LEASE_LEASES}. */
    public static List<ByteString> leases(LeaseRevokeResponse response) {
        return response.getUnknownFields().getField(LEASES).getLengthDelimitedList();
    }

    /** Asks for this watch id. */
    public static void watchId(WatchCreateRequest.Builder request, long id) {
        set(request, CREATE_WATCH_ID, id);
    }

    /** Allows splitting of large answers. */
    public static void fragment(WatchCreateRequest.Builder request) {
        set(request, CREATE_FRAGMENT, 1);
    }

    /** Compares the lease of the pair. */
    public static void lease(Compare.Builder compare, long lease) {
        compare.setTargetValue(LEASE_TARGET);
        set(compare, COMPARE_LEASE, lease);
    }

    private static void set(GeneratedMessageV3.Builder<?> message, int number, long value) {
        message.setUnknownFields(UnknownFieldSet.newBuilder(message.getUnknownFields())
                .addField(number, Field.newBuilder().addVarint(value).build())
                .build());
    }
}
