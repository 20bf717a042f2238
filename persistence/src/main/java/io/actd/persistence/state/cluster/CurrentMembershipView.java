package io.actd.persistence.state.cluster;

import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.DowngradeInfo;
import io.actd.protocol.api.Member;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Delegates to the current store's members, so callers may keep this object when a snapshot is installed. */
public record CurrentMembershipView(Supplier<MembershipView> current) implements MembershipView {
    @Override
    public List<Member> all() {
        return current.get().all();
    }

    @Override
    public @Nullable Member find(long memberId) {
        return current.get().find(memberId);
    }

    @Override
    public boolean wasRemoved(long memberId) {
        return current.get().wasRemoved(memberId);
    }

    @Override
    public Map<Long, Long> disks() {
        return current.get().disks();
    }

    @Override
    public boolean isAutoPromote(long memberId) {
        return current.get().isAutoPromote(memberId);
    }

    @Override
    public @Nullable ServerVersion version() {
        return current.get().version();
    }

    @Override
    public @Nullable String storageVersion() {
        return current.get().storageVersion();
    }

    @Override
    public DowngradeInfo downgradeInfo() {
        return current.get().downgradeInfo();
    }
}
