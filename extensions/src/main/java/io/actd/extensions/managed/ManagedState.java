package io.actd.extensions.managed;

import io.actd.persistence.backend.Bucket;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.NamedBucket;
import io.actd.statemachine.StateExtension;
import io.actd.statemachine.Table;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.operation.Command;
import org.jspecify.annotations.Nullable;

/** Adds the {@link ManagedTable} and the {@link ManagedCommands} to the replicated state. */
final class ManagedState implements StateExtension {
    @Override
    public NamedBucket bucket() {
        return new NamedBucket(
                Bucket.EXTENSION_14,
                "managed_membership",
                NamedBucket.Content.MEMBERSHIP,
                "managed membership: members are added and removed by hand");
    }

    @Override
    public Table load(Source source) {
        var cluster = ClusterTable.of(source.state());
        var table = new ManagedTable(source.backend(), cluster);
        cluster.setRules(table);
        return table;
    }

    @Override
    public @Nullable Command decode(InternalRaftRequest entry) {
        return switch (entry.getCommandCase()) {
            case MEMBERSHIP_SET -> new ManagedCommands.Configure(entry.getMembershipSet(), entry.getUnixMillis());
            case MEMBER_DRAIN -> new ManagedCommands.Drain(entry.getMemberDrain(), entry.getUnixMillis());
            case MANAGED_UPDATE -> new ManagedCommands.Update(entry.getManagedUpdate(), entry.getUnixMillis());
            default -> null;
        };
    }
}
