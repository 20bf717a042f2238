package io.actd.extensions.timeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.environment.Clock;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.DiagnoseResponse;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MetricSample;
import io.actd.protocol.peer.PeerProto.MemberReport;
import io.actd.protocol.peer.PeerProto.Resources;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecentHistoryTest {
    private final RecentHistory history = new RecentHistory(1, Clock.system());

    @Test
    void manyCompactions_keepTheElectionWithItsBestCause() {
        for (int precedence : List.of(1, 3, 2)) {
            history.addEvent(EventRecorder.event(ClusterEvent.Kind.ELECTION, "", "cause " + precedence)
                    .setId("7")
                    .setPrecedence(precedence));
        }
        for (int i = 0; i < 500; i++) history.addEvent(EventRecorder.event(ClusterEvent.Kind.COMPACTION, "", ""));
        var events = history.events(ManagedMembership.getDefaultInstance());
        assertEquals(RecentHistory.MAX_EVENTS + 1, events.size());
        assertEquals("cause 3", events.getLast().getCause());
    }

    @Test
    void largestCluster_samplesAreBoundedAndReadOnce() {
        var report = MemberReport.newBuilder()
                .addAllSamples(Collections.nCopies(400, MetricSample.getDefaultInstance()))
                .build();
        for (long peer = 1; peer <= 32; peer++) history.addReport(peer, report, 0);
        var page = DiagnoseResponse.newBuilder().setMore(true);
        int total = 0;
        while (page.getMore()) {
            history.readSamples(page.getPosition(), page.clear());
            assertTrue(page.getSamplesCount() <= RecentHistory.PAGE_SAMPLES);
            total += page.getSamplesCount();
        }
        assertEquals(32 * RecentHistory.MAX_SAMPLES, total);
        assertEquals(0, history.report(page.getPosition()).getSamplesCount());
    }

    @Test
    void backupDownloadsButSavesNothing_hasNoAge() {
        history.backups().onReport(-1);
        history.backups().onDownload();
        history.addSample(MetricSample.newBuilder(), Resources.getDefaultInstance());
        assertFalse(history.lastMinute(1).getFirst().hasBackupAgeSeconds());
    }
}
