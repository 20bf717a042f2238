package io.actd.testkit.check;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.extension.UndoResponse;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * How often the operations of a history have used actd's extensions.
 *
 * @param expiringPuts acknowledged {@link ExpiringPuts}
 * @param undos acknowledged undos that changed a key
 * @param quotaRejections writes that a quota rejected
 */
public record ExtensionCounts(long expiringPuts, long undos, long quotaRejections) {
    /** Counts these operations. */
    public static ExtensionCounts of(List<Operation> operations) {
        long expiringPuts = 0;
        long undos = 0;
        long quotaRejections = 0;
        for (var operation : operations) {
            if (operation.outcome() instanceof Operation.Success(var response)) {
                if (operation.request() instanceof PutRequest put
                        && put.getKey().startsWith(ExpiringPuts.PREFIX)) {
                    expiringPuts++;
                }
                if (response instanceof UndoResponse && Operation.modifiedStore(response)) undos++;
            } else if (operation.outcome() instanceof Operation.Failure(var reason)
                    && reason.startsWith(EtcdError.QUOTA_EXCEEDED.text())) {
                quotaRejections++;
            }
        }
        return new ExtensionCounts(expiringPuts, undos, quotaRejections);
    }

    /** Returns the counts by their rows in the totals of {@code testing/soak}. */
    public Map<String, Long> rows() {
        return new TreeMap<>(
                Map.of("puts with a TTL", expiringPuts, "undos", undos, "writes rejected by a quota", quotaRejections));
    }
}
