package io.actd.extensions.conformance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.actd.extensions.plainhttp.PlainApi;
import io.actd.node.flag.FlagValues;
import io.actd.requests.Caller;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.kv.DeleteRange;
import io.actd.statemachine.kv.Put;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Idempotence;
import io.actd.testkit.TestSize;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.opentest4j.AssertionFailedError;

/**
 * One variant of a method's request on one transport.
 *
 * @param operation what the member makes of such a request
 * @param route the name of the gRPC method, or the HTTP method and target
 */
record Case(RpcMethod<?> method, Variant variant, Operation operation, Transport transport, String route) {
    static final RpcMethods METHODS = FlagValues.defaultMethods();

    enum Transport {
        GRPC,
        GATEWAY,
        WEB_SOCKET,
        PLAIN
    }

    /** The requests of the plain API, which has no table of routes, by the operation that serves them. */
    private static final Map<Class<?>, List<String>> PLAIN_ROUTES = Map.of(
            Range.class, List.of("GET {key}"),
            Put.class, List.of("PUT {key}", "PUT {key}?ttl=24h", "PUT {key}?sequential"),
            Txn.class, List.of("PUT {key}?cas={last}"),
            DeleteRange.class, List.of("DELETE {key}", "DELETE {prefix}?recurse"));

    /** Returns all distinct requests of all methods, on each transport that has the method. */
    static List<Case> all(Fixture fixture) {
        var cases = new ArrayList<Case>();
        var plain = new HashMap<>(PLAIN_ROUTES);
        for (var method : METHODS.all()) {
            var rpc = method.descriptor();
            var requests = new HashSet<Message>();
            for (var variant : Variant.of(rpc.getInputType())) {
                var request = variant.build(method.prototype(), fixture::valueOf);
                if (!requests.add(request)) continue;
                var operation = operation(method, request);
                cases.add(new Case(
                        method,
                        variant,
                        operation,
                        Transport.GRPC,
                        rpc.getService().getFullName() + "/" + rpc.getName()));
                METHODS.byJsonPath().forEach((path, served) -> {
                    if (served != method) return;
                    cases.add(new Case(method, variant, operation, Transport.GATEWAY, "POST " + path));
                    if (rpc.isServerStreaming()) {
                        cases.add(new Case(method, variant, operation, Transport.WEB_SOCKET, "GET " + path));
                    }
                });
                for (var route : plain.getOrDefault(operation.getClass(), List.of())) {
                    cases.add(new Case(method, variant, operation, Transport.PLAIN, route));
                }
                plain.remove(operation.getClass());
            }
        }
        assertEquals(Map.of(), plain, "plain routes without an operation");
        return cases;
    }

    /** Returns for each route the first case of each operation, policy and action. All of them are valid requests. */
    static List<Case> representatives(Fixture fixture) {
        var seen = new HashSet<List<?>>();
        return all(fixture).stream()
                .filter(each -> seen.add(List.of(each.route, each.operation.getClass(), each.policy()))
                        || each.variant.varies("action"))
                .toList();
    }

    /**
     * Returns all cases at full size. Otherwise each variant of a method remains on one of its transports, which take
     * turns, and one of the method's plain routes remains.
     */
    static List<Case> sample(List<Case> cases) {
        var groups = new LinkedHashMap<List<?>, List<Case>>();
        for (var each : cases) {
            var key = List.of(each.method, each.transport == Transport.PLAIN ? each.transport : each.variant);
            groups.computeIfAbsent(key, absent -> new ArrayList<>()).add(each);
        }
        var turnsBySize = new HashMap<Integer, Integer>();
        var sample = new ArrayList<Case>();
        for (var group : groups.values()) {
            sample.add(group.get(turnsBySize.merge(group.size(), 1, Integer::sum) % group.size()));
        }
        return TestSize.of(sample, cases);
    }

    @SuppressWarnings("unchecked") // the request is built from the method's prototype
    private static <Q extends Message> Operation operation(RpcMethod<Q> method, Message request) {
        return method.operation().apply((Q) request, Caller.MEMBER);
    }

    /** Runs the check for all cases, and then reports each one that has failed an assertion. */
    static void checkAll(Collection<Case> cases, ThrowingConsumer<Case> check) {
        assertFalse(cases.isEmpty(), "no cases");
        var failures = new ArrayList<String>();
        for (var each : cases) {
            try {
                check.accept(each);
            } catch (AssertionFailedError e) {
                failures.add(each + ": " + e.getMessage());
            } catch (Throwable e) {
                throw new AssertionError(
                        each + " has ended the test. Earlier failures:\n" + String.join("\n", failures), e);
            }
        }
        assertTrue(
                failures.isEmpty(),
                () -> failures.size() + " of " + cases.size() + " cases:\n" + String.join("\n", failures));
    }

    String name() {
        return method.descriptor().getName();
    }

    Operation.Policy policy() {
        return operation.policy();
    }

    boolean isReadOnly() {
        return policy().idempotence() == Idempotence.READ_ONLY;
    }

    /** Returns whether the request names a lease, at any depth. */
    boolean hasLease(Fixture fixture) {
        var fields = new HashSet<String>();
        variant.build(method.prototype(), field -> {
            fields.add(field.getName());
            return fixture.valueOf(field);
        });
        return fields.contains("lease");
    }

    /** Returns the operation for what the fixture holds now. */
    Operation operation(Fixture fixture) {
        return operation(method, variant.build(method.prototype(), fixture::valueOf));
    }

    /** Returns the request for what the fixture holds now. */
    Request request(Fixture fixture) {
        return request(fixture, fixture::valueOf);
    }

    Request request(Fixture fixture, Function<FieldDescriptor, Object> values) {
        var message = variant.build(method.prototype(), values);
        return switch (transport) {
            case GRPC -> new Request(this, route, message.toByteArray(), null);
            case GATEWAY, WEB_SOCKET ->
                new Request(this, route, Request.json(message).getBytes(ISO_8859_1), null);
            case PLAIN ->
                new Request(
                        this,
                        fixture.expand(route.replace(" ", " " + PlainApi.PATH)),
                        route.startsWith("PUT") ? fixture.value().toByteArray() : new byte[0],
                        null);
        };
    }

    @Override
    public String toString() {
        return route + " " + variant;
    }
}
