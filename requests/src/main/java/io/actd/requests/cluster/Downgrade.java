package io.actd.requests.cluster;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.DowngradeRequest;
import io.actd.protocol.api.DowngradeResponse;
import io.actd.protocol.membership.DowngradeInfoSetRequest;
import io.actd.requests.Call;
import io.actd.statemachine.cluster.ClusterCommands;
import io.actd.statemachine.cluster.ClusterTable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;

/**
 * Validates, starts or cancels a downgrade of the version that the cluster reports (spec MT-16). As in etcd, the
 * request is validated only after the permission is checked.
 */
public record Downgrade(DowngradeRequest request) implements ClusterChange {
    /** {@code 3.6} or {@code 3.6.0}, the latter with an optional suffix as in {@code 3.6.0-rc.1}. */
    private static final Pattern VERSION =
            Pattern.compile("\\d{1,4}\\.\\d{1,4}(\\.\\d+(-[0-9A-Za-z.-]*)?(\\+[0-9A-Za-z.-]*)?)?");

    @Override
    public Policy policy() {
        return ClusterChange.super.policy().with(Consistency.LINEARIZABLE);
    }

    @Override
    public CompletionStage<DowngradeResponse> execute(Call call) {
        var members = call.member().state().members();
        CompletionStage<?> done =
                switch (request.getAction()) {
                    case VALIDATE -> CompletableFuture.completedFuture(target(members));
                    case ENABLE -> set(call, true, target(members));
                    case CANCEL -> set(call, false, "");
                    case UNRECOGNIZED -> throw new RequestException(EtcdError.UNKNOWN_METHOD);
                };
        return done.thenApply(ignored -> {
            var version = members.version();
            return DowngradeResponse.newBuilder()
                    .setHeader(call.state().header())
                    .setVersion(version == null ? "" : version.major() + "." + version.minor())
                    .build();
        });
    }

    private String target(ClusterTable members) {
        EtcdError.DOWNGRADE_FORMAT.throwIf(
                !VERSION.matcher(request.getVersion()).matches());
        var cluster = members.version();
        if (cluster == null) throw new RequestException(EtcdError.CLUSTER_VERSION_UNKNOWN);
        var wanted = ServerVersion.parse(request.getVersion());
        EtcdError.DOWNGRADE_TARGET.throwIf(wanted.major() != cluster.major() || wanted.minor() != cluster.minor() - 1);
        EtcdError.DOWNGRADE_IN_PROGRESS.throwIf(members.downgradeInfo().getEnabled());
        return wanted.toEtcdVersion();
    }

    private static CompletionStage<?> set(Call call, boolean enabled, String version) {
        var info = DowngradeInfoSetRequest.newBuilder().setEnabled(enabled).setVer(version);
        return call.execute(new ClusterCommands.SetDowngrade(info.build()), Message.class);
    }
}
