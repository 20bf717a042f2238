package io.actd.extensions.quota.tool;

import com.google.protobuf.ByteString;
import io.actd.grpc.client.RpcClient;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.PrefixUsage;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.extension.UsageResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/**
 * One report of {@code top}.
 *
 * @param rows disjoint, the most important first; a row stands for the keys of its prefix that no other row has
 */
public record UsageReport(long revision, PrefixUsage total, List<PrefixUsage> rows) {
    private static final ByteString SLASH = ByteString.copyFromUtf8("/");
    private static final int MAX_CHILDREN = 1000;
    private static final Comparator<PrefixUsage> LARGEST = Comparator.comparingLong(usage -> -usage.getLiveBytes());
    private static final Comparator<PrefixUsage> BUSIEST = Comparator.<PrefixUsage>comparingDouble(
                    usage -> -usage.getWritesPerSecond())
            .thenComparing(LARGEST);

    /**
     * Reads a report with the Usage method, which returns one level of prefixes per call.
     *
     * @param depth the number of further {@code /}-terminated segments per row
     * @param width at each level, only this many prefixes are split further
     * @param order {@code WRITES} or {@code LIVE_BYTES}
     * @param timeout for each call
     */
    public static UsageReport read(
            RpcClient client, ByteString prefix, int depth, int width, UsageRequest.Order order, Duration timeout) {
        var request = UsageRequest.newBuilder().setOrder(order).setLimit(Math.max(width, MAX_CHILDREN));
        var comparator = order == UsageRequest.Order.WRITES ? BUSIEST : LARGEST;
        Function<ByteString, UsageResponse> usage = of -> client.call(
                ExtensionGrpc.getUsageMethod(), request.setPrefix(of).build(), timeout);
        var root = usage.apply(prefix);
        var rows = new ArrayList<PrefixUsage>();
        List<PrefixUsage> level = new ArrayList<>(List.of(root.getTotal()));
        for (int segments = 0; segments < depth && !level.isEmpty(); segments++) {
            var next = new ArrayList<PrefixUsage>();
            level.sort(comparator);
            for (int i = 0; i < level.size(); i++) {
                var parent = level.get(i);
                if (i >= width && segments > 0) {
                    rows.add(parent);
                    continue;
                }
                var response = parent.getPrefix().equals(prefix) ? root : usage.apply(parent.getPrefix());
                var branches = response.getChildrenList().stream()
                        .filter(child -> child.getPrefix().endsWith(SLASH)
                                && !child.getPrefix().equals(parent.getPrefix()))
                        .toList();
                var rest = UsageCommand.minus(response.getTotal(), branches);
                if (rest.getKeys() > 0 || rest.getHistoryBytes() > 0) rows.add(rest);
                // A leading slash does not end a segment.
                for (var branch : branches) (branch.getPrefix().equals(SLASH) ? level : next).add(branch);
            }
            level = next;
        }
        rows.addAll(level);
        rows.sort(comparator);
        return new UsageReport(root.getHeader().getRevision(), root.getTotal(), rows);
    }
}
