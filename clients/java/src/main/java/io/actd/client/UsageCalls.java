package io.actd.client;

import static io.actd.client.ProtoConverter.bytes;

import io.actd.client.Call.Idempotency;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.PrefixUsage;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.QuotaUsage;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.extension.UsageResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The RPCs for usage and quotas as futures, which complete on a network thread. */
record UsageCalls(ActiveCalls calls) {
    CompletableFuture<Usage> usage(Usage.Query query) {
        var request = UsageRequest.newBuilder()
                .setPrefix(bytes(query.prefix()))
                .setDelimiter(bytes(query.delimiter()))
                .setOrder(UsageRequest.Order.valueOf(query.order().name()))
                .setLimit(query.limit())
                .setHotKeys(query.hotKeys())
                .setPageToken(bytes(query.pageToken()));
        return calls.call(ExtensionGrpc.getUsageMethod(), request.build(), UsageCalls::toUsage, Idempotency.READ_ONLY);
    }

    private static Usage toUsage(UsageResponse response) {
        return new Usage(
                toEntry(response.getTotal()),
                response.getChildrenList().stream().map(UsageCalls::toEntry).toList(),
                response.getHotKeysList().stream().map(UsageCalls::toEntry).toList(),
                bytes(response.getNextPageToken()));
    }

    private static Usage.Entry toEntry(PrefixUsage usage) {
        return new Usage.Entry(
                bytes(usage.getPrefix()),
                usage.getKeys(),
                usage.getLiveBytes(),
                usage.getHistoryBytes(),
                usage.getWritesPerSecond());
    }

    CompletableFuture<Void> setQuota(String prefix, long maxKeys, long maxBytes, long maxHistoryBytes) {
        var request = QuotaSetRequest.newBuilder();
        request.getQuotaBuilder()
                .setPrefix(bytes(Bytes.of(prefix)))
                .setMaxKeys(maxKeys)
                .setMaxBytes(maxBytes)
                .setMaxHistoryBytes(maxHistoryBytes);
        return set(request);
    }

    CompletableFuture<Void> setRoleQuota(RoleQuota quota) {
        var request = QuotaSetRequest.newBuilder();
        request.getRoleQuotaBuilder()
                .setRole(quota.role())
                .setMaxRequestsPerSecond(quota.maxRequestsPerSecond())
                .setMaxWritesPerSecond(quota.maxWritesPerSecond())
                .setMaxWriteBytesPerSecond(quota.maxWriteBytesPerSecond())
                .setMaxWatches(quota.maxWatches())
                .setMaxLeases(quota.maxLeases());
        return set(request);
    }

    private CompletableFuture<Void> set(QuotaSetRequest.Builder request) {
        return calls.call(ExtensionGrpc.getQuotaSetMethod(), request.build(), done -> null, Idempotency.AT_MOST_ONCE);
    }

    CompletableFuture<List<Quota>> quotas() {
        return calls.call(
                ExtensionGrpc.getQuotaListMethod(),
                QuotaListRequest.getDefaultInstance(),
                response -> response.getQuotasList().stream()
                        .map(UsageCalls::toQuota)
                        .toList(),
                Idempotency.READ_ONLY);
    }

    private static Quota toQuota(QuotaUsage usage) {
        var quota = usage.getQuota();
        return new Quota(
                bytes(quota.getPrefix()),
                quota.getMaxKeys(),
                quota.getMaxBytes(),
                quota.getMaxHistoryBytes(),
                usage.getKeys(),
                usage.getLiveBytes(),
                usage.getHistoryBytes(),
                usage.getHistoryLimitBytes());
    }

    CompletableFuture<List<RoleQuota>> roleQuotas() {
        return calls.call(
                ExtensionGrpc.getQuotaListMethod(),
                QuotaListRequest.getDefaultInstance(),
                response -> response.getRoleQuotasList().stream()
                        .map(quota -> new RoleQuota(
                                quota.getRole(),
                                quota.getMaxRequestsPerSecond(),
                                quota.getMaxWritesPerSecond(),
                                quota.getMaxWriteBytesPerSecond(),
                                quota.getMaxWatches(),
                                quota.getMaxLeases()))
                        .toList(),
                Idempotency.READ_ONLY);
    }
}
