package io.actd.extensions.quota;

import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.extension.UsageRequest.Order;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;
import java.util.function.BooleanSupplier;

/**
 * Reports what is stored under a prefix.
 *
 * @param deadlineNanos the scan stops at this {@code Clock.clientNanoTime}; 0 for never
 */
public record Usage(UsageRequest request, long deadlineNanos) implements Query {
    private static final int MAX_DELIMITER_BYTES = 16;

    @Override
    public Policy policy() {
        var consistency = Consistency.of(request.getSerializable());
        return Policy.read(Priority.BULK, Kind.READ, Feature.EXTENSIONS, consistency, ServedBy.VOTERS);
    }

    @Override
    public void validate(RequestLimits limits) {
        var invalid = EtcdError.INVALID_USAGE_REQUEST;
        var order = request.getOrder();
        invalid.throwIf(order == Order.UNRECOGNIZED, "unknown order");
        invalid.throwIf(request.getLimit() < 0 || request.getHotKeys() < 0, "limit and hot_keys must not be negative");
        invalid.throwIf(
                request.getDelimiter().size() > MAX_DELIMITER_BYTES,
                "the delimiter is longer than " + MAX_DELIMITER_BYTES + " bytes");
        invalid.throwIf(
                request.getCountOnly() && (request.getHotKeys() > 0 || (order != Order.NAME && order != Order.KEYS)),
                "count_only allows only the orders NAME and KEYS, and no hot_keys");
        var token = request.getPageToken();
        if (token.isEmpty()) return;
        invalid.throwIf(order != Order.NAME, "page_token needs the order NAME");
        invalid.throwIf(!token.startsWith(request.getPrefix()), "page_token belongs to another prefix");
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireRead(KeyRange.ofPrefix(request.getPrefix()));
    }

    @Override
    public Cost cost(State state) {
        return request.getCountOnly() && request.getOrder() == Order.NAME ? Cost.PAGE : Cost.SCAN;
    }

    @Override
    public Result read(State state, Permissions caller) {
        var header = state.header();
        BooleanSupplier expired = () -> deadlineNanos != 0 && state.clock().clientNanoTime() - deadlineNanos > 0;
        var scan = new UsageScan(state.store(), request, QuotaTable.of(state).recentWrites, expired);
        return Result.of(scan.run().setHeader(header));
    }
}
