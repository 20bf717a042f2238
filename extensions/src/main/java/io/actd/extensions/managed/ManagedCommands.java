package io.actd.extensions.managed;

import com.google.protobuf.UnknownFieldSet;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.ManagedUpdate;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.MemberListResponse;
import io.actd.protocol.extension.MemberDrainRequest;
import io.actd.protocol.extension.MemberDrainResponse;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipSetRequest;
import io.actd.protocol.extension.MembershipSetResponse;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The commands that change the {@link ManagedTable} but not the members. */
final class ManagedCommands {
    /** The maximum length of a member's name in a managed cluster, which is that of a host name. */
    static final int MAX_NAME_LENGTH = 253;

    private static final Pattern ZONE = Pattern.compile("[A-Za-z0-9._-]{0,63}");
    private static final String ZONE_RULE = "a zone has at most 63 letters, digits, dots, hyphens and underscores";
    private static final long MIN_GRACE_MILLIS = 1000;
    private static final long MAX_TIME_MILLIS = Duration.ofDays(365).toMillis();

    private ManagedCommands() {}

    /**
     * Returns whether the text has at most 63 letters, digits, dots, hyphens and underscores. The empty text means no
     * zone.
     */
    static boolean isZone(String text) {
        return ZONE.matcher(text).matches();
    }

    /** Returns what is wrong with complete settings, or null if they are valid. */
    static @Nullable String check(MembershipSettings settings) {
        if (settings.getVoters() != 3 && settings.getVoters() != 5) return "the number of voters must be 3 or 5";
        if (!isZone(settings.getLeaderZone())) return ZONE_RULE;
        if (settings.getVoterGraceMillis() < MIN_GRACE_MILLIS) return "the grace period of voters must be at least 1s";
        if (settings.getReplicaGraceMillis() < settings.getVoterGraceMillis()) {
            return "the grace period of replicas must not be shorter than that of voters";
        }
        return settings.getReplicaGraceMillis() > MAX_TIME_MILLIS ? "a grace period must not exceed 365 days" : null;
    }

    /** Describes the fields that are set, as in {@code voters=3 paused=true}. */
    static String describe(MembershipSettings settings) {
        return settings.getAllFields().entrySet().stream()
                .map(field -> field.getKey().getName() + "=" + field.getValue())
                .collect(Collectors.joining(" "));
    }

    private static ManagedTable requireManaged(State state) {
        var managed = ManagedTable.of(state);
        EtcdError.MEMBERSHIP_NOT_MANAGED.throwIf(!managed.isEnabled());
        return managed;
    }

    private static MembershipEvent.Builder event(MembershipEvent.Action action, long unixMillis) {
        return MembershipEvent.newBuilder()
                .setAction(action)
                .setCause(MembershipEvent.Cause.OPERATOR)
                .setUnixMillis(unixMillis);
    }

    /** A command of an operator, who needs the root role. */
    interface OperatorCommand extends Command, Operation.ForRoot {
        @Override
        default Policy policy() {
            return Policy.write(
                    Priority.ADMIN, Kind.MAINTENANCE, Feature.EXTENSIONS, BlockedBy.NONE, Idempotence.IDEMPOTENT);
        }
    }

    /**
     * Changes the settings that the request has, and keeps the others.
     *
     * @param unixMillis the time of the entry; 0 before it is proposed
     */
    record Configure(MembershipSetRequest request, long unixMillis) implements OperatorCommand {

        @Override
        public void validate(RequestLimits limits) {
            EtcdError.INVALID_REQUEST.throwIf(!isZone(request.getSettings().getLeaderZone()), ZONE_RULE);
        }

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var managed = requireManaged(state);
            var before = managed.get().getSettings();
            var settings = before.toBuilder()
                    .mergeFrom(request.getSettings())
                    .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                    .build();
            var error = check(settings);
            if (error != null) throw new RequestException(EtcdError.INVALID_REQUEST, error);
            var event = event(MembershipEvent.Action.CONFIGURE, unixMillis).setReason(describe(request.getSettings()));
            return () -> {
                if (!settings.equals(before)) managed.update(event, next -> next.setSettings(settings));
                return Result.of(MembershipSetResponse.newBuilder()
                        .setHeader(state.header())
                        .setSettings(settings));
            };
        }
    }

    /**
     * Marks a member to leave the cluster for good, or removes that mark.
     *
     * @param unixMillis the time of the entry; 0 before it is proposed
     */
    record Drain(MemberDrainRequest request, long unixMillis) implements OperatorCommand {

        @Override
        public void validate(RequestLimits limits) {
            EtcdError.MEMBER_NOT_FOUND.throwIf(
                    request.getName().isEmpty() || request.getName().length() > MAX_NAME_LENGTH);
        }

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var managed = requireManaged(state);
            var name = request.getName();
            var members = ClusterTable.of(state).all();
            var named =
                    members.stream().filter(each -> each.getName().equals(name)).toList();
            EtcdError.INVALID_REQUEST.throwIf(
                    named.size() > 1 && !request.getCancel(),
                    "several members have this name; restart one with another --name");
            var member = named.stream().findFirst();
            EtcdError.MEMBER_NOT_FOUND.throwIf(member.isEmpty() && !managed.isDrained(name));
            var drained = new ArrayList<>(managed.get().getDrainedList());
            if (request.getCancel()) {
                drained.remove(name);
            } else if (!drained.contains(name)) {
                drained.add(name);
                if (!managed.get().getSettings().getPaused()) {
                    requireSuccessors(
                            members, drained, managed.get().getSettings().getVoters());
                }
                if (drained.size() > ManagedTable.MAX_DRAINED) drained.removeFirst();
            }
            var event = event(
                            request.getCancel() ? MembershipEvent.Action.CANCEL_DRAIN : MembershipEvent.Action.DRAIN,
                            unixMillis)
                    .setMemberId(member.map(Member::getID).orElse(0L))
                    .setName(name)
                    .setReason("requested by an operator");
            return () -> {
                if (!drained.equals(managed.get().getDrainedList())) {
                    managed.update(event, next -> next.clearDrained().addAllDrained(drained));
                }
                return Result.of(MemberDrainResponse.newBuilder().setHeader(state.header()));
            };
        }

        /**
         * Throws {@code NO_STANDBY} if too few members would remain after the drain. A drain never lowers the number of
         * voters, so it could not complete without a replica for each vote.
         */
        private static void requireSuccessors(List<Member> members, List<String> drained, int wanted) {
            long voters =
                    members.stream().filter(member -> !member.getIsLearner()).count();
            long remaining = members.stream()
                    .filter(member -> !drained.contains(member.getName()))
                    .count();
            // While a vote moves, the cluster has one voter more or fewer than wanted.
            EtcdError.NO_STANDBY.throwIf(remaining < (Math.abs(voters - wanted) == 1 ? wanted : voters));
        }
    }

    /** Records what the leader has observed or done. */
    record Update(ManagedUpdate request, long unixMillis) implements Command.Internal {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var cluster = ClusterTable.of(state);
            var managed = request.hasEnable() ? ManagedTable.of(state) : requireManaged(state);
            Runnable change =
                    switch (request.getUpdateCase()) {
                        case ENABLE -> enable(managed, request.getEnable());
                        case DISABLE -> managed::disable;
                        case ZONE -> {
                            long id = cluster.require(request.getMemberId()).getID();
                            yield () -> managed.update(next -> next.putZones(id, request.getZone()));
                        }
                        case EVENT -> () -> managed.update(request.getEvent().toBuilder(), next -> {});
                        case UPDATE_NOT_SET -> throw new RequestException(EtcdError.INVALID_REQUEST);
                    };
            return () -> {
                change.run();
                return Result.of(MemberListResponse.newBuilder()
                        .setHeader(state.header(0))
                        .addAllMembers(cluster.all()));
            };
        }

        private Runnable enable(ManagedTable managed, MembershipSettings settings) {
            EtcdError.MEMBERSHIP_CHANGED.throwIf(managed.isEnabled());
            var event = event(MembershipEvent.Action.CONFIGURE, unixMillis)
                    .setReason("from the flags: " + describe(settings));
            return () ->
                    managed.update(event, next -> next.setSettings(settings).setInitialSettings(settings));
        }
    }
}
