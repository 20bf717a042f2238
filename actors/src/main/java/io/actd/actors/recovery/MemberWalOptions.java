package io.actd.actors.recovery;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.persistence.wal.WalMetrics;
import io.actd.persistence.wal.WalOptions;
import java.util.concurrent.Executor;

/** Builds the options of a member's WAL, including its metrics. */
final class MemberWalOptions {
    private MemberWalOptions() {}

    static WalOptions of(MemberConfig config, MemberDependencies dependencies, Executor background) {
        return WalOptions.DEFAULTS
                .withSegmentBytes(dependencies.storage().walSegmentBytes())
                .withMaxWals(config.maxWals())
                .withBackground(background)
                .withMetrics(reportingTo(dependencies.metrics()));
    }

    private static WalMetrics reportingTo(MemberMetrics metrics) {
        return new WalMetrics() {
            @Override
            public void recordFsync(long nanos) {
                metrics.walFsync(nanos);
            }

            @Override
            public void recordWrite(long nanos) {
                metrics.walWrite(nanos);
            }

            @Override
            public void recordBytesWritten(long bytes) {
                metrics.walBytes(bytes);
            }
        };
    }
}
