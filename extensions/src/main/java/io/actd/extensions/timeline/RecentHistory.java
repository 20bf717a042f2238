package io.actd.extensions.timeline;

import io.actd.persistence.environment.Clock;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.ClusterEvent.Kind;
import io.actd.protocol.extension.DiagnoseResponse;
import io.actd.protocol.extension.HistoryPosition;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MetricSample;
import io.actd.protocol.peer.PeerProto.MemberReport;
import io.actd.protocol.peer.PeerProto.Resources;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The latest samples of each member, and the latest events of each kind. Each addition gets a sequence number, so that
 * readers can ask for what is new. Times are kept on a monotonic clock, so that setting a member's clock does not
 * reorder them. Thread-safe.
 */
public final class RecentHistory {
    static final int MAX_SAMPLES = 360;
    static final int MAX_EVENTS = 50;
    static final int PAGE_SAMPLES = 1000;

    /** Smaller differences between times are errors of measurement. */
    private static final long TOLERANCE_MILLIS = 1000;

    private record Numbered<T>(long sequence, T value) {}

    private final long memberId;
    private final Clock clock;
    private final long startMillis;
    private final long startNanos;
    private final long process;
    private final BackupAges backups;
    private final OtherIncarnations otherIncarnations;

    // Guarded by this.
    private final Map<Long, Deque<Numbered<MetricSample>>> samples = new HashMap<>();
    private final Map<Kind, Map<String, Numbered<ClusterEvent>>> events = new EnumMap<>(Kind.class);
    private Resources resources = Resources.getDefaultInstance();
    private long sequence;

    /** Creates the empty history of a member that starts now. */
    RecentHistory(long memberId, Clock clock) {
        this.memberId = memberId;
        this.clock = clock;
        this.startMillis = clock.epochMillis();
        this.startNanos = clock.nanoTime();
        this.process = memberId ^ startMillis ^ startNanos;
        this.backups = new BackupAges(clock);
        this.otherIncarnations = new OtherIncarnations(clock);
    }

    BackupAges backups() {
        return backups;
    }

    OtherIncarnations otherIncarnations() {
        return otherIncarnations;
    }

    long memberId() {
        return memberId;
    }

    long monotonicMillis() {
        return startMillis + (clock.nanoTime() - startNanos) / 1_000_000;
    }

    /** Adds a sample that this member has just taken. */
    synchronized void addSample(MetricSample.Builder sample, Resources current) {
        resources = current;
        backups.addTo(sample);
        add(sample.setMemberId(memberId).setUnixMillis(monotonicMillis()).build());
    }

    private void add(MetricSample sample) {
        var ring = samples.computeIfAbsent(sample.getMemberId(), id -> new ArrayDeque<>());
        if (ring.size() == MAX_SAMPLES) ring.removeFirst();
        ring.addLast(new Numbered<>(++sequence, sample));
    }

    /** Adds an event that has just happened, and returns it. It needs an ID only if other members record it too. */
    synchronized ClusterEvent addEvent(ClusterEvent.Builder event) {
        if (event.getId().isEmpty()) event.setId(Long.toHexString(process) + "-" + ++sequence);
        var complete = event.setUnixMillis(monotonicMillis()).build();
        merge(complete);
        return complete;
    }

    /** Keeps the best cause and the earliest time, because a member that lags sees an event late. */
    private void merge(ClusterEvent event) {
        var ofKind = events.computeIfAbsent(event.getKind(), kind -> new LinkedHashMap<>());
        var known = ofKind.get(event.getId());
        var merged = event;
        if (known != null) {
            boolean better = event.getPrecedence() > known.value.getPrecedence();
            boolean earlier = event.getUnixMillis() < known.value.getUnixMillis() - TOLERANCE_MILLIS;
            if (!better && !earlier) return;
            merged = (better ? event : known.value)
                    .toBuilder()
                            .setUnixMillis((earlier ? event : known.value).getUnixMillis())
                            .build();
        }
        ofKind.put(event.getId(), new Numbered<>(++sequence, merged));
        if (ofKind.size() <= MAX_EVENTS) return;
        var oldest = Collections.min(ofKind.values(), Comparator.comparingLong(each -> each.value.getUnixMillis()));
        ofKind.remove(oldest.value.getId());
    }

    /** Adds the samples and events of a peer whose monotonic clock is ahead by this much. */
    synchronized void addReport(long peer, MemberReport report, long offsetMillis) {
        for (var sample : report.getSamplesList()) {
            add(sample.toBuilder()
                    .setMemberId(peer)
                    .setUnixMillis(sample.getUnixMillis() - offsetMillis)
                    .build());
        }
        for (var event : report.getEventsList()) {
            merge(event.toBuilder()
                    .setUnixMillis(event.getUnixMillis() - offsetMillis)
                    .build());
        }
    }

    synchronized void removeSamplesIf(Predicate<Long> member) {
        samples.keySet().removeIf(member);
    }

    /** Returns this member's own samples, and all events that it knows, after a position. */
    MemberReport.Builder report(HistoryPosition after) {
        var report = MemberReport.newBuilder()
                .setBackupKnownSeconds(backups.knownSeconds())
                .addAllOtherIncarnations(otherIncarnations.urls());
        synchronized (this) {
            samplesOf(memberId).filter(follows(after)).forEach(sample -> report.addSamples(sample.value));
            allEvents().filter(follows(after)).forEach(event -> report.addEvents(event.value));
            long now = monotonicMillis();
            return report.setPosition(position(sequence))
                    .setResources(resources)
                    .setUnixMillis(clock.epochMillis())
                    .setMonotonicMillis(now)
                    .setUptimeSeconds((now - startMillis) / 1000);
        }
    }

    synchronized List<MetricSample> lastMinute(long member) {
        long start = monotonicMillis() - Duration.ofMinutes(1).toMillis();
        return samplesOf(member)
                .map(Numbered::value)
                .filter(sample -> sample.getUnixMillis() > start)
                .toList();
    }

    /** Adds the next page of all members' samples, and its position, to a response. */
    public void readSamples(HistoryPosition after, DiagnoseResponse.Builder response) {
        var all = new ArrayList<Numbered<MetricSample>>();
        synchronized (this) { // The Raft node takes this lock too, so the samples are only copied here.
            samples.values().forEach(all::addAll);
            response.setPosition(position(sequence));
        }
        var page = all.stream()
                .filter(follows(after))
                .sorted(Comparator.comparingLong(Numbered::sequence))
                .limit(PAGE_SAMPLES)
                .toList();
        long step = clockStepMillis();
        for (var sample : page) {
            response.addSamples(sample.value.toBuilder().setUnixMillis(sample.value.getUnixMillis() + step));
        }
        if (page.size() == PAGE_SAMPLES) response.setMore(true).setPosition(position(page.getLast().sequence));
    }

    /** Returns the recorded events and those of managed membership, newest first. */
    public List<ClusterEvent> events(ManagedMembership managed) {
        List<Numbered<ClusterEvent>> recorded;
        synchronized (this) {
            recorded = allEvents().toList();
        }
        long step = clockStepMillis();
        return Stream.concat(
                        recorded.stream().map(Numbered::value).map(event -> event.toBuilder()
                                .setUnixMillis(event.getUnixMillis() + step)
                                .build()),
                        managed.getEventsList().stream().map(EventRecorder::describe))
                .sorted(Comparator.comparingLong(ClusterEvent::getUnixMillis))
                .toList()
                .reversed();
    }

    /** Returns by how much the wall clock was set since the start. */
    private long clockStepMillis() {
        long step = clock.epochMillis() - monotonicMillis();
        return Math.abs(step) < TOLERANCE_MILLIS ? 0 : step;
    }

    private Stream<Numbered<MetricSample>> samplesOf(long member) {
        return Stream.ofNullable(samples.get(member)).flatMap(Deque::stream);
    }

    private Stream<Numbered<ClusterEvent>> allEvents() {
        return events.values().stream().flatMap(ofKind -> ofKind.values().stream());
    }

    private Predicate<Numbered<?>> follows(HistoryPosition position) {
        return each -> position.getProcess() != process || each.sequence > position.getSequence();
    }

    private HistoryPosition position(long at) {
        return HistoryPosition.newBuilder().setProcess(process).setSequence(at).build();
    }
}
