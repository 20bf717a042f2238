package io.actd.extensions.managed.tool;

import static io.actd.extensions.api.tool.GoText.printable;

import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.api.tool.Table;
import io.actd.extensions.doctor.Survivors;
import io.actd.protocol.GoDuration;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The output of {@code cluster status}. */
final class ClusterReport {
    /** Sorts {@code actd-2} before {@code actd-10}. */
    private static final Comparator<String> BY_NAME =
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

    private final ClusterStatusResponse status;
    private final ManagedMembership managed;
    private final List<MemberStatus> members;
    private final List<MemberStatus> voters;
    private final List<MembershipEvent> changes;
    private final int quorum;

    ClusterReport(ClusterStatusResponse status, int maxChanges) {
        this.status = status;
        this.managed = status.getManaged();
        this.members = status.getMembersList().stream()
                .sorted(Comparator.comparing(ClusterReport::name, BY_NAME))
                .toList();
        // An added voter counts once it has started.
        this.voters = members.stream()
                .filter(each -> !each.getMember().getIsLearner() && !name(each).isEmpty())
                .toList();
        this.changes = managed.getEventsList()
                .subList(Math.max(0, managed.getEventsCount() - maxChanges), managed.getEventsCount());
        this.quorum = voters.size() / 2 + 1;
    }

    /** Whether the called member knows a leader and reaches a quorum. */
    boolean isAvailable() {
        return status.getLeader() != 0 && reachable(voters) >= quorum;
    }

    String text(Function<Table, String> layout) {
        var lines = new ArrayList<>(List.of(summary(), mode()));
        if (status.getLeader() == 0 && reachable(voters) < quorum) {
            lines.add(1, printable(new Survivors(status).describe()));
        }
        for (var alarm : alarms()) lines.add("Alarm: " + alarm);
        if (managed.getDrainedCount() > 0) {
            lines.add("Drained names: " + printable(String.join(", ", managed.getDrainedList())));
        }
        var table = new Table("Name", "Role", "Zone", "Health", "Lag", "Version", "Pekko", "ID");
        for (var each : members) {
            table.row(cells(
                    name(each),
                    role(each),
                    each.getZone(),
                    health(each),
                    Objects.toString(lag(each), ""),
                    each.getVersion(),
                    each.getPekkoState(),
                    Long.toHexString(each.getMember().getID())));
        }
        var history = new Table("Time", "Change", "Member", "Reason");
        for (var event : changes) {
            history.row(cells(
                    PointInTime.text(Instant.ofEpochMilli(event.getUnixMillis())),
                    word(event.getAction()).replace('_', ' '),
                    event.getName(),
                    event.getReason()));
        }
        return String.join("\n", lines) + "\n\n" + layout.apply(table)
                + (changes.isEmpty() ? "" : "\n" + layout.apply(history));
    }

    GoJson json() {
        return new GoJson()
                .put("header", status.getHeader())
                .put("health", verdict().toLowerCase(Locale.ROOT))
                .put("failure_tolerance", failureTolerance())
                .put("alarms", alarms())
                .put("managed", status.hasManaged())
                .put("settings", managed.getSettings())
                .put("drained", managed.getDrainedList())
                .put("members", members.stream().map(this::json).toList())
                .put("changes", changes.stream().map(ClusterReport::json).toList());
    }

    private GoJson json(MemberStatus member) {
        return GoJson.object(member.getMember(), true)
                .put("role", role(member))
                .put("zone", member.getZone())
                .put("health", health(member))
                .put("lag", lag(member))
                .put("version", member.getVersion())
                .put("pekko_state", member.getPekkoState());
    }

    private static GoJson json(MembershipEvent event) {
        return GoJson.object(event, true).put("action", word(event.getAction())).put("cause", word(event.getCause()));
    }

    static String describe(MembershipSettings settings) {
        return "Membership is managed" + (settings.getPaused() ? ", but paused: " : ": ") + settings.getVoters()
                + " voters"
                + (settings.getLeaderZone().isEmpty() ? "" : ", leader zone " + settings.getLeaderZone())
                + ", voter grace period " + GoDuration.format(Duration.ofMillis(settings.getVoterGraceMillis()))
                + ", replica grace period " + GoDuration.format(Duration.ofMillis(settings.getReplicaGraceMillis()))
                + ".";
    }

    private String mode() {
        if (status.hasManaged()) return describe(managed.getSettings());
        return members.stream().anyMatch(MemberStatus::getManaged)
                ? "Membership is manual until all members run with --voters."
                : "Membership is manual.";
    }

    private String summary() {
        var count = reachable(voters) + " of " + voters.size() + " voters are reachable";
        if (!isAvailable()) {
            return verdict() + ": " + count + " from "
                    + nameOf(status.getHeader().getMemberId()) + ", and a leader needs " + quorum + ".";
        }
        var margin = failureTolerance() == 0 ? "none may fail." : failureTolerance() + " may still fail.";
        var text = verdict() + ": " + nameOf(status.getLeader()) + " leads, " + count + ", and " + margin;
        if (!status.hasManaged()) return text;
        var replicas =
                members.stream().filter(each -> each.getMember().getIsLearner()).toList();
        return text
                + (replicas.isEmpty()
                        ? " There is no replica."
                        : " " + reachable(replicas) + " of " + replicas.size() + " replicas are reachable.");
    }

    private String verdict() {
        if (!isAvailable()) return reachable(voters) < quorum ? "No quorum" : "No leader";
        if (status.getAlarmsCount() > 0) return "Alarm";
        boolean complete = voters.size() >= managed.getSettings().getVoters();
        return complete && members.stream().map(this::health).allMatch("healthy"::equals) ? "Healthy" : "Degraded";
    }

    /** How many more voters may fail at the same time. */
    private long failureTolerance() {
        return Math.max(
                0,
                voters.stream()
                                .filter(each -> each.getReachable() && !each.getStopping())
                                .count()
                        - quorum);
    }

    private List<String> alarms() {
        return status.getAlarmsList().stream()
                .map(alarm -> alarm.getAlarm() + " on " + nameOf(alarm.getMemberID()))
                .toList();
    }

    private String role(MemberStatus member) {
        if (member.getMember().getID() == status.getLeader()) return "leader";
        if (!member.getMember().getIsLearner()) return "voter";
        return status.hasManaged() ? "replica" : "learner";
    }

    private String health(MemberStatus member) {
        var conditions = new StringJoiner(", ").setEmptyValue("healthy");
        if (!member.getReachable()) conditions.add(name(member).isEmpty() ? "not started" : "unreachable");
        else if (member.getVersion().isEmpty()) conditions.add("not responding");
        if (member.getStarting()) conditions.add("starting");
        if (member.getStopping()) conditions.add("stopping");
        if (managed.getDrainedList().contains(name(member))) conditions.add("draining");
        if (!member.getProblem().isEmpty()) conditions.add(member.getProblem());
        return conditions.toString();
    }

    /** In log entries; null if the member has not responded. */
    private @Nullable Long lag(MemberStatus member) {
        long newest =
                members.stream().mapToLong(MemberStatus::getAppliedIndex).max().orElse(0);
        return member.getVersion().isEmpty() ? null : newest - member.getAppliedIndex();
    }

    private String nameOf(long id) {
        return members.stream()
                .filter(each -> each.getMember().getID() == id)
                .map(each -> printable(name(each)))
                .findAny()
                .orElse(Long.toHexString(id));
    }

    private static String name(MemberStatus member) {
        return member.getMember().getName();
    }

    private static long reachable(List<MemberStatus> some) {
        return some.stream().filter(MemberStatus::getReachable).count();
    }

    private static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    private static String[] cells(String... texts) {
        return Stream.of(texts)
                .map(text -> text.isEmpty() ? "-" : printable(text))
                .toArray(String[]::new);
    }
}
