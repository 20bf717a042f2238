package io.actd.extensions.timeline;

import io.actd.actors.api.MemberEvent;
import io.actd.extensions.api.OpenedMember;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The parts of one member's timeline. They all exist by the time that the member serves its first call. Thread-safe.
 */
public final class Timeline {
    private final RecentActivity activity;
    private volatile @Nullable EventRecorder recorder;
    private volatile @Nullable ReportExchange reports;

    Timeline(RecentActivity activity) {
        this.activity = activity;
    }

    void onEvent(MemberEvent event) {
        if (event instanceof MemberEvent.Opened opened) recorder = new EventRecorder(opened);
        Objects.requireNonNull(recorder).record(event);
    }

    void connect(OpenedMember member) {
        reports = ReportExchange.start(member, history(), activity::report);
    }

    RecentActivity activity() {
        return activity;
    }

    /** Returns the events and samples that this member knows, including those that it has fetched from its peers. */
    public RecentHistory history() {
        return Objects.requireNonNull(recorder, "the member is not open yet").history();
    }

    /** Returns the source of all members' reports. */
    public ReportExchange reports() {
        return Objects.requireNonNull(reports, "the member is not open yet");
    }
}
