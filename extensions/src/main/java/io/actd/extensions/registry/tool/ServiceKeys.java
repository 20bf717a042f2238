package io.actd.extensions.registry.tool;

import static io.actd.extensions.api.tool.ClientCommand.bytes;
import static io.actd.protocol.naming.InstanceKey.CHECK_PREFIX;
import static io.actd.protocol.naming.InstanceKey.STATUS_PREFIX;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.protocol.naming.InstanceKey;
import io.actd.protocol.naming.InstanceValue;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys of service instances and their health checks, which all end with the id {@code NAME/HOST:PORT}. Each prefix
 * gets its own request, because a user may have permissions for only some of them.
 *
 * @param prefix the prefix of the instance keys
 */
record ServiceKeys(ClientCommand command, String prefix) {
    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * An instance with the state of its check.
     *
     * @param published whether it has a valid key and value, so that DNS and clients find it
     * @param check the type of its check; empty if it has none
     * @param status passing, critical, pending, unchecked or invalid; unknown if the user may not read it
     * @param sinceMillis 0 if the check has no state
     * @param current whether the state was written after the last change of the check
     */
    record Instance(
            InstanceKey key,
            String address,
            boolean published,
            long lease,
            String check,
            String status,
            String output,
            long sinceMillis,
            boolean current) {
        boolean isPending() {
            return status.equals("pending");
        }

        /** Whether waiting would tell no more about a check that was just registered. */
        boolean isSettled() {
            return status.equals("passing") || (current && !output.equals("not probed yet"));
        }
    }

    void put(String keyPrefix, String id, String value, long lease) {
        var request = PutRequest.newBuilder()
                .setKey(bytes(keyPrefix + id))
                .setValue(ByteString.copyFromUtf8(value))
                .setLease(lease);
        command.call(KVGrpc.getPutMethod(), request.build());
    }

    /** Returns whether the key was deleted. */
    boolean deleteIfPermitted(String keyPrefix, String id) {
        return ifPermitted(() -> delete(keyPrefix, id)).orElse(false);
    }

    /** Removes the instances that have this id as their id or as their address. Returns whether there were any. */
    boolean remove(InstanceKey key) {
        boolean removed = remove(key.path());
        for (var other : ifPermitted(() -> instances(key.service())).orElse(List.of())) {
            if (other.address().equals(key.id()) && !other.key().equals(key)) {
                removed |= remove(other.key().path());
            }
        }
        return removed;
    }

    /**
     * Deletes the check first, so that the leader cannot publish the instance again. The leader deletes the other keys
     * if the user may not. Returns whether anything was registered.
     */
    private boolean remove(String id) {
        if (!deleteIfPermitted(CHECK_PREFIX, id)) return delete(prefix, id);
        // The leader needs the status key to recognize the instance key.
        if (ifPermitted(() -> delete(prefix, id)).isPresent()) deleteIfPermitted(STATUS_PREFIX, id);
        return true;
    }

    /** Returns the instances of a service in order; of all services if the name is empty. */
    List<Instance> instances(String service) {
        var idPrefix = service.isEmpty() ? "" : service + "/";
        var published = read(prefix, idPrefix, true);
        var checks = ifPermitted(() -> read(CHECK_PREFIX, idPrefix, true));
        var statuses = ifPermitted(() -> read(STATUS_PREFIX, idPrefix, true));
        var ids = new TreeSet<>(published.keySet());
        checks.ifPresent(found -> ids.addAll(found.keySet()));
        return ids.stream()
                .filter(id ->
                        service.isEmpty() || InstanceKey.parse(id).service().equals(service))
                .map(id -> join(
                        id,
                        published.get(id),
                        checks.orElse(Map.of()).get(id),
                        statuses.orElse(Map.of()).get(id),
                        checks.isPresent() && statuses.isPresent()))
                .toList();
    }

    /** Returns the state of one check, without reading the instance key. */
    Instance instance(String id) {
        var check = read(CHECK_PREFIX, id, false).get(id);
        return join(id, null, check, read(STATUS_PREFIX, id, false).get(id), true);
    }

    private static Instance join(
            String id,
            @Nullable KeyValue published,
            @Nullable KeyValue check,
            @Nullable KeyValue status,
            boolean readable) {
        // The status may be left over from an earlier check of this instance.
        var own =
                check != null && status != null && status.getModRevision() > check.getCreateRevision() ? status : null;
        var state = json(own);
        var withoutState = !readable ? "unknown" : check == null ? "unchecked" : "pending";
        var key = InstanceKey.parse(id);
        var address = key.id();
        if (published != null) {
            try {
                if (key.service().isEmpty()) {
                    throw new IllegalArgumentException("the key does not end with NAME/ADDRESS");
                }
                address = InstanceValue.address(published.getValue().toStringUtf8());
            } catch (IllegalArgumentException e) {
                var reason = String.valueOf(e.getMessage());
                return new Instance(key, address, false, published.getLease(), "", "invalid", reason, 0, false);
            }
        }
        return new Instance(
                key,
                address,
                published != null,
                check != null ? check.getLease() : published != null ? published.getLease() : 0,
                check == null ? "" : json(check).path("type").asText("invalid"),
                state.path("status").asText(withoutState),
                state.path("output").asText(),
                state.path("since").asLong(),
                check != null && own != null && own.getModRevision() > check.getModRevision());
    }

    private Map<String, KeyValue> read(String keyPrefix, String id, boolean asPrefix) {
        var key = bytes(keyPrefix + id);
        var request = RangeRequest.newBuilder().setKey(key);
        if (asPrefix) request.setRangeEnd(ClientCommand.Range.ofPrefix(key).end());
        var found = new TreeMap<String, KeyValue>();
        for (var keyValue :
                command.call(KVGrpc.getRangeMethod(), request.build()).getKvsList()) {
            found.put(keyValue.getKey().substring(bytes(keyPrefix).size()).toStringUtf8(), keyValue);
        }
        return found;
    }

    private boolean delete(String keyPrefix, String id) {
        var request = DeleteRangeRequest.newBuilder().setKey(bytes(keyPrefix + id));
        return command.call(KVGrpc.getDeleteRangeMethod(), request.build()).getDeleted() > 0;
    }

    private static <T> Optional<T> ifPermitted(Supplier<T> request) {
        try {
            return Optional.of(request.get());
        } catch (RpcException e) {
            if (e.is(EtcdError.PERMISSION_DENIED)) return Optional.empty();
            throw e;
        }
    }

    private static JsonNode json(@Nullable KeyValue keyValue) {
        try {
            return keyValue == null
                    ? MissingNode.getInstance()
                    : JSON.readTree(keyValue.getValue().toStringUtf8());
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }
}
