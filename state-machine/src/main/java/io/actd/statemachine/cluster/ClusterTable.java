package io.actd.statemachine.cluster;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.DowngradeInfo;
import io.actd.protocol.api.Member;
import io.actd.raft.Membership;
import io.actd.statemachine.operation.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the cluster's state: the buckets members, members_removed and cluster, and the two records of bucket meta that
 * are derived from them (spec FM-68, FM-72, FM-73). Modified by the writer thread, readable from any thread.
 */
@ExtensionApi
public final class ClusterTable {
    static final byte[] CLUSTER_VERSION = SplitBackend.CLUSTER_VERSION;
    static final byte[] DOWNGRADE = RecordCodec.utf8("downgrade");
    static final byte[] CONF_STATE = RecordCodec.utf8("confState");
    private static final byte[] REMOVED = RecordCodec.utf8("removed");
    private static final ServerVersion FIRST_WITH_STORAGE_VERSION = new ServerVersion(3, 6);
    static final byte[] STORAGE_VERSION = RecordCodec.utf8("storageVersion");

    private final BufferedBackend backend;
    private final ServerVersion serverVersion;
    private final Set<Long> removed = ConcurrentHashMap.newKeySet();
    /** Ascending by id, replaced as a whole. */
    private volatile List<Member> members = List.of();

    /** The non-default registrations by member id, replaced as a whole. */
    private volatile Map<Long, MemberRegistration> registrations = Map.of();

    private volatile ConfChangeRules rules = ConfChangeRules.MANUAL;
    private volatile Membership membership = Membership.EMPTY;
    private volatile @Nullable ServerVersion version;
    private volatile @Nullable String storageVersion;
    private volatile DowngradeInfo downgradeInfo = DowngradeInfo.getDefaultInstance();

    /**
     * Loads the table.
     *
     * @throws IllegalStateException if the cluster's version is later than {@code serverVersion}
     */
    public ClusterTable(BufferedBackend backend, ServerVersion serverVersion) {
        this.backend = backend;
        this.serverVersion = serverVersion;
        var stored = new ArrayList<Member>();
        backend.forEach(Bucket.MEMBERS, (key, value) -> {
            var member = MemberJson.member(value);
            stored.add(member);
            setRegistration(member.getID(), MemberJson.registration(value));
        });
        replace(stored);
        backend.forEach(
                Bucket.MEMBERS_REMOVED, (key, value) -> removed.add(Long.parseUnsignedLong(RecordCodec.text(key), 16)));
        var decided = readText(Bucket.CLUSTER, CLUSTER_VERSION);
        if (decided != null) this.version = requireSupported(ServerVersion.parse(decided));
        this.storageVersion = readText(Bucket.META, STORAGE_VERSION);
        var downgrade = backend.get(Bucket.CLUSTER, DOWNGRADE);
        if (downgrade != null) this.downgradeInfo = MemberJson.downgrade(downgrade);
    }

    /** Returns {@link #all} in etcd's JSON (spec OP-79). */
    public String toJson() {
        return MemberJson.members(members);
    }

    /** Returns the members in ascending order of their unsigned ids (spec M-1). */
    public List<Member> all() {
        return members;
    }

    /** Returns how an extension takes part in the membership. */
    public ConfChangeRules rules() {
        return rules;
    }

    /** Sets the result of {@link #rules}. At most one extension calls this, while it loads its table. */
    public void setRules(ConfChangeRules ofExtension) {
        rules = ofExtension;
    }

    /** Returns whether this member is a learner that serves all requests; see {@link ConfChangeRules#hasReplicas}. */
    public boolean isReplica(long memberId) {
        return rules.hasReplicas() && membership.learners().contains(memberId);
    }

    /** Returns the member with this id, or null if there is none. */
    public @Nullable Member find(long memberId) {
        return Iterables.find(members, member -> member.getID() == memberId, null);
    }

    /** Returns whether this id belonged to a removed member, and so can never be used again. */
    public boolean wasRemoved(long memberId) {
        return removed.contains(memberId);
    }

    /**
     * Returns the disk ids that the log records, by member id; 0 while the cluster waits for a member's first disk.
     * Initial members are not included.
     */
    public Map<Long, Long> disks() {
        var disks = new HashMap<Long, Long>();
        registrations.forEach((id, registration) -> {
            if (registration.disk() != null) disks.put(id, registration.disk());
        });
        return disks;
    }

    /** Returns whether this learner is promoted automatically as soon as it has caught up. */
    public boolean isAutoPromote(long memberId) {
        return registrationOf(memberId).autoPromote();
    }

    /**
     * Returns the member with this id.
     *
     * @throws RequestException with {@code MEMBER_NOT_FOUND} if there is none
     */
    public Member require(long memberId) {
        var member = find(memberId);
        if (member == null) throw new RequestException(EtcdError.MEMBER_NOT_FOUND);
        return member;
    }

    MemberRegistration registrationOf(long memberId) {
        return registrations.getOrDefault(memberId, MemberRegistration.DEFAULT);
    }

    /** Counts the learners, except those that replace a lost voter. */
    long regularLearnerCount() {
        return members.stream()
                .filter(member -> member.getIsLearner() && !isAutoPromote(member.getID()))
                .count();
    }

    private void setRegistration(long memberId, MemberRegistration registration) {
        var changed = new HashMap<>(registrations);
        if (registration.equals(MemberRegistration.DEFAULT)) changed.remove(memberId);
        else changed.put(memberId, registration);
        registrations = Map.copyOf(changed);
    }

    /** Returns the version that all members support, or null until it is decided (spec MT-17). */
    public @Nullable ServerVersion version() {
        return version;
    }

    /** Returns the storage version, such as {@code 3.6.0}, or null below 3.6 (spec FM-68, MT-9). */
    public @Nullable String storageVersion() {
        return storageVersion;
    }

    /** Returns the downgrade in progress, or the default instance if there is none (spec MT-16). */
    public DowngradeInfo downgradeInfo() {
        return downgradeInfo;
    }

    /** Returns the voters and learners as Raft sees them. */
    public Membership membership() {
        return membership;
    }

    /**
     * Sets the result of {@link #membership} in an empty table, for a member that has lost its store and knows only IDs
     * from its WAL.
     */
    public void assume(Membership ofWal) {
        membership = ofWal;
    }

    /** Adds a member, or replaces the one with the same id. */
    void put(Member member) {
        put(member, registrationOf(member.getID()));
    }

    /** Like {@link #put(Member)}, with a new registration. */
    void put(Member member, MemberRegistration registration) {
        put(member, registration, member.getID());
    }

    private void put(Member member, MemberRegistration registration, long replacedId) {
        setRegistration(member.getID(), registration);
        backend.put(Bucket.MEMBERS, RecordCodec.hex(member.getID()), MemberJson.member(member, registration));
        var others = without(replacedId);
        others.add(member);
        replaceAndStore(others);
    }

    /** Removes a member permanently (spec H-7). */
    void remove(long memberId) {
        markRemoved(memberId);
        replaceAndStore(without(memberId));
    }

    /** Removes one member and adds another. {@link #all} has exactly one of the two at all times. */
    void replace(long memberId, Member successor, MemberRegistration registration) {
        markRemoved(memberId);
        put(successor, registration, memberId);
    }

    private void markRemoved(long memberId) {
        backend.delete(Bucket.MEMBERS, RecordCodec.hex(memberId));
        backend.put(Bucket.MEMBERS_REMOVED, RecordCodec.hex(memberId), REMOVED);
        removed.add(memberId);
        setRegistration(memberId, MemberRegistration.DEFAULT);
    }

    /**
     * Sets the cluster version.
     *
     * @throws IllegalStateException if this server does not support it, and so must not apply the rest of the log
     */
    public void setVersion(ServerVersion decided) {
        version = requireSupported(decided);
        backend.put(Bucket.CLUSTER, CLUSTER_VERSION, RecordCodec.utf8(decided.toString()));
        storeStorageVersion();
    }

    /** From 3.6 on, the storage version equals the cluster version (spec FM-68). */
    private void storeStorageVersion() {
        var reported = clusterVersion();
        if (reported != null && ServerVersion.parse(reported).compareTo(FIRST_WITH_STORAGE_VERSION) >= 0) {
            storageVersion = reported;
            backend.put(Bucket.META, STORAGE_VERSION, RecordCodec.utf8(reported));
        } else if (storageVersion != null) {
            storageVersion = null;
            backend.delete(Bucket.META, STORAGE_VERSION);
        }
    }

    void setDowngradeInfo(DowngradeInfo info) {
        downgradeInfo = info;
        backend.put(Bucket.CLUSTER, DOWNGRADE, MemberJson.downgrade(info));
        storeStorageVersion();
    }

    /** Spec OP-53. */
    private ServerVersion requireSupported(ServerVersion decided) {
        if (serverVersion.compareTo(decided) >= 0) return decided;
        throw new IllegalStateException("invalid downgrade; server version is lower than determined cluster version: "
                + serverVersion + " < " + decided + "; " + remedy(decided));
    }

    private static String remedy(ServerVersion needed) {
        return "start this member with a release that speaks " + needed.toEtcdVersion()
                + (needed.release().isEmpty() ? "" : ", actd " + needed.release() + " or later");
    }

    /** Returns the fatal error for an entry that this server cannot apply. */
    public IllegalStateException unknown(String what) {
        var needed = version;
        return new IllegalStateException("the log holds " + what + ", which this server, " + serverVersion
                + ", does not know; " + (needed == null ? "start this member with a later release" : remedy(needed)));
    }

    private @Nullable String readText(Bucket bucket, byte[] key) {
        var value = backend.get(bucket, key);
        return value == null ? null : RecordCodec.text(value);
    }

    private List<Member> without(long memberId) {
        var others = new ArrayList<>(members);
        others.removeIf(member -> member.getID() == memberId);
        return others;
    }

    private void replaceAndStore(List<Member> changed) {
        var before = membership;
        replace(changed);
        if (!membership.equals(before)) backend.put(Bucket.META, CONF_STATE, MemberJson.confState(membership));
    }

    private void replace(List<Member> changed) {
        changed.sort(Comparator.comparing(Member::getID, Long::compareUnsigned));
        members = List.copyOf(changed);
        membership = membership(Maps.toMap(changed, member -> registrationOf(member.getID())));
    }

    /** Returns the table of a state. */
    public static ClusterTable of(State state) {
        return state.table(ClusterTable.class);
    }

    /** Reads the Raft membership without loading the table. Blocking I/O. */
    public static Membership readMembership(Backend.View view) {
        var members = new HashMap<Member, MemberRegistration>();
        try (var records = view.scan(Bucket.MEMBERS, new byte[0], null)) {
            while (records.next()) {
                members.put(MemberJson.member(records.value()), MemberJson.registration(records.value()));
            }
        }
        return membership(members);
    }

    private static Membership membership(Map<Member, MemberRegistration> members) {
        var voters = new TreeSet<Long>();
        var learners = new TreeSet<Long>();
        members.forEach(
                (member, registration) -> (registration.isVoter(member) ? voters : learners).add(member.getID()));
        return Membership.of(voters, learners);
    }

    /**
     * Returns the version reported to clients, such as {@code 3.7.0}, or the target of a downgrade. Null until it is
     * decided.
     */
    public @Nullable String clusterVersion() {
        var downgrade = downgradeInfo();
        if (downgrade.getEnabled()) return downgrade.getTargetVersion();
        var version = version();
        return version == null ? null : version.toEtcdVersion();
    }

    /**
     * Returns whether all members support a feature, now and in the future. Only then may it be used in proposals or
     * peer messages.
     */
    public boolean allows(Feature feature) {
        var version = version();
        return feature == Feature.ETCD || (version != null && version.has(feature));
    }

    /**
     * Returns whether a member other than {@code lost} is a replacement that awaits its promotion. A second replacement
     * would be rejected, and its proposal would only fill the log.
     */
    public boolean isReplacingOther(long lost) {
        return all().stream().anyMatch(other -> other.getID() != lost && isAutoPromote(other.getID()));
    }
}
