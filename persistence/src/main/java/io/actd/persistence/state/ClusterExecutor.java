package io.actd.persistence.state;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.DowngradeInfo;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.MemberListResponse;
import io.actd.protocol.membership.Attributes;
import io.actd.protocol.membership.ClusterMemberAttrSetRequest;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.protocol.membership.DowngradeInfoSetRequest;
import io.actd.protocol.wal.ConfChange;
import io.actd.raft.Membership;
import io.actd.raft.invariant.Invariant;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** Executes conf changes and the commands for members and versions (spec cluster.md). */
final class ClusterExecutor {
    private final ClusterTable cluster;
    private final ResponseHeaders headers;
    private final int localMaxLearners;

    /**
     * Creates the executor.
     *
     * @param localMaxLearners the limit that applies until the cluster carries limits in the log
     */
    ClusterExecutor(ClusterTable cluster, ResponseHeaders headers, int localMaxLearners) {
        this.cluster = cluster;
        this.headers = headers;
        this.localMaxLearners = localMaxLearners;
    }

    /** Applies a conf change. A rejected change has no effect, on any member. */
    CommandResult change(ConfChange change) {
        var unknownFields = change.getUnknownFields().asMap().keySet();
        if (!unknownFields.isEmpty()) throw unknown("a conf change with the fields " + unknownFields);
        long id = change.getNodeId();
        if (cluster.wasRemoved(id)) return CommandResult.failure(EtcdError.MEMBER_NOT_FOUND); // spec H-7, M-8
        var existing = cluster.find(id);
        return switch (change.getType()) {
            case AddNode -> context(change).promote() ? promote(existing) : add(existing, context(change), false);
            case AddLearnerNode ->
                context(change).replaces() == 0
                        ? add(existing, context(change), true)
                        : replace(existing, context(change));
            case UpdateNode ->
                context(change).disk() == 0
                        ? update(existing, context(change))
                        : bind(existing, context(change).disk());
            case RemoveNode -> remove(existing);
        };
    }

    /** Stores the name and client URLs that a member publishes (spec M-2). */
    CommandResult publish(ClusterMemberAttrSetRequest request) {
        return publish(request.getMemberID(), request.getMemberAttributes());
    }

    CommandResult publish(long memberId, Attributes attributes) {
        var existing = cluster.find(memberId);
        if (existing == null) return CommandResult.failure(EtcdError.MEMBER_NOT_FOUND); // removed meanwhile
        cluster.put(existing.toBuilder()
                .setName(attributes.getName())
                .clearClientURLs()
                .addAllClientURLs(attributes.getClientUrlsList())
                .build());
        return CommandResult.success(list());
    }

    CommandResult setVersion(ClusterVersionSetRequest request) {
        return setVersion(request.getVer());
    }

    CommandResult setVersion(String version) {
        cluster.setVersion(ServerVersion.parse(version));
        return CommandResult.success(list());
    }

    CommandResult setDowngrade(DowngradeInfoSetRequest request) {
        cluster.setDowngradeInfo(DowngradeInfo.newBuilder()
                .setEnabled(request.getEnabled())
                .setTargetVersion(request.getVer())
                .build());
        return CommandResult.success(list());
    }

    /**
     * Returns the fatal error for an entry that this server does not understand. It must not skip any part of the log.
     */
    IllegalStateException unknown(String what) {
        return cluster.unknown(what);
    }

    private CommandResult add(@Nullable Member existing, MemberJson.Context context, boolean learner) {
        if (existing != null) return CommandResult.failure(EtcdError.MEMBER_EXISTS);
        var member = context.member().toBuilder().setIsLearner(learner).build();
        if (hasPeerUrlConflict(member)) return CommandResult.failure(EtcdError.PEER_URL_EXISTS); // spec M-4
        int maxLearners = cluster.allows(Feature.EXTENSIONS) ? Math.max(1, context.maxLearners()) : localMaxLearners;
        if (learner && cluster.regularLearnerCount() >= maxLearners) {
            return CommandResult.failure(EtcdError.TOO_MANY_LEARNERS); // spec M-5
        }
        var before = cluster.membership();
        cluster.put(
                member,
                cluster.allows(Feature.EXTENSIONS) ? MemberRegistration.AWAITING_DISK : MemberRegistration.DEFAULT);
        return changedSince(before);
    }

    /** Binds a member to its first disk. A later disk must replace the member instead. */
    private CommandResult bind(@Nullable Member existing, long disk) {
        if (existing == null) return CommandResult.failure(EtcdError.MEMBER_NOT_FOUND);
        if (!cluster.registrationOf(existing.getID()).isAwaitingDisk())
            return CommandResult.failure(EtcdError.MEMBER_EXISTS);
        var before = cluster.membership();
        cluster.put(existing, new MemberRegistration(disk, false));
        return changedSince(before);
    }

    private CommandResult promote(@Nullable Member existing) {
        if (existing == null) return CommandResult.failure(EtcdError.MEMBER_NOT_FOUND);
        if (!existing.getIsLearner()) return CommandResult.failure(EtcdError.MEMBER_NOT_LEARNER); // spec M-10
        var before = cluster.membership();
        var disk = cluster.registrationOf(existing.getID()).disk();
        cluster.put(existing.toBuilder().setIsLearner(false).build(), new MemberRegistration(disk, false));
        return changedSince(before);
    }

    /**
     * Replaces a lost member. Only one replacement may be in progress, because each costs a vote until the new member
     * has caught up.
     */
    private CommandResult replace(@Nullable Member existing, MemberJson.Context context) {
        if (existing != null) return CommandResult.failure(EtcdError.MEMBER_EXISTS);
        var lost = cluster.find(context.replaces());
        if (lost == null) return CommandResult.failure(EtcdError.MEMBER_NOT_FOUND);
        boolean autoPromote = !lost.getIsLearner() || cluster.isAutoPromote(lost.getID());
        long lostId = lost.getID();
        boolean another = cluster.all().stream()
                .anyMatch(member -> member.getID() != lostId && cluster.isAutoPromote(member.getID()));
        if (another) return CommandResult.failure(EtcdError.TOO_MANY_LEARNERS);
        var before = cluster.membership();
        var replacement = context.member();
        cluster.replace(
                lostId,
                replacement.toBuilder().setIsLearner(true).build(),
                new MemberRegistration(replacement.getID(), autoPromote));
        return changedSince(before);
    }

    /** Updates only the peer URLs (spec M-9). */
    private CommandResult update(@Nullable Member existing, MemberJson.Context context) {
        if (existing == null) return CommandResult.failure(EtcdError.MEMBER_NOT_FOUND);
        if (hasPeerUrlConflict(context.member())) return CommandResult.failure(EtcdError.PEER_URL_EXISTS);
        cluster.put(existing.toBuilder()
                .clearPeerURLs()
                .addAllPeerURLs(context.member().getPeerURLsList())
                .build());
        return CommandResult.success(list());
    }

    private CommandResult remove(@Nullable Member existing) {
        if (existing == null) return CommandResult.failure(EtcdError.MEMBER_NOT_FOUND);
        var before = cluster.membership();
        cluster.remove(existing.getID());
        return changedSince(before);
    }

    private CommandResult changedSince(Membership before) {
        var now = cluster.membership();
        return CommandResult.success(list()).with(now.equals(before) ? null : now);
    }

    private boolean hasPeerUrlConflict(Member candidate) {
        Collection<String> urls = candidate.getPeerURLsList();
        for (Member other : cluster.all()) {
            if (other.getID() == candidate.getID()) continue;
            for (String url : other.getPeerURLsList()) {
                if (urls.contains(url)) return true;
            }
        }
        return false;
    }

    private Message list() {
        return MemberListResponse.newBuilder()
                .setHeader(headers.at(0)) // spec M-12
                .addAllMembers(cluster.all())
                .build();
    }

    private static MemberJson.Context context(ConfChange change) {
        if (change.getContext().isEmpty()) {
            return MemberJson.Context.of(
                    Member.newBuilder().setID(change.getNodeId()).build());
        }
        var context = MemberJson.context(change.getContext().toByteArray());
        Invariant.check(
                context.member().getID() == change.getNodeId(),
                "conf-change-names-one-member",
                context.member().getID(),
                change.getNodeId());
        return context;
    }
}
