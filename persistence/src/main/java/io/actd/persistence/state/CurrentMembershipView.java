package io.actd.persistence.state;

import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.DowngradeInfo;
import io.actd.protocol.api.Member;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Always the present members, also after another store was installed, so callers may keep this object. */
record CurrentMembershipView(Supplier<MembershipView> now) implements MembershipView {
    @Override
    public List<Member> all() {
        return now.get().all();
    }

    @Override
    public @Nullable Member find(long memberId) {
        return now.get().find(memberId);
    }

    @Override
    public boolean wasRemoved(long memberId) {
        return now.get().wasRemoved(memberId);
    }

    @Override
    public Map<Long, Long> disks() {
        return now.get().disks();
    }

    @Override
    public boolean isToVote(long memberId) {
        return now.get().isToVote(memberId);
    }

    @Override
    public @Nullable ServerVersion version() {
        return now.get().version();
    }

    @Override
    public @Nullable String storageVersion() {
        return now.get().storageVersion();
    }

    @Override
    public DowngradeInfo downgradeInfo() {
        return now.get().downgradeInfo();
    }
}
