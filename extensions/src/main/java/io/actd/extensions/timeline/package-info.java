/**
 * What has recently happened in a cluster: the events of the console's timeline, the samples of its charts, and the
 * busiest clients. Everything is kept in memory, and is bounded. Start at
 * {@link io.actd.extensions.timeline.TimelineExtension}.
 *
 * <pre>
 * events of the member ──► EventRecorder ──┐
 * metrics              ──► Sampler ────────┴──► RecentHistory  ──┐
 * calls of clients     ──► CallMeter ─────────► RecentActivity ──┴──► ReportExchange ◄──► peers
 * </pre>
 */
@NullMarked
@UsesInternals({
    CallTimes.class,
    Client.class,
    CommandPayload.class,
    ConfChanges.class,
    Entry.class,
    Flow.class,
    HistogramBuckets.class,
    MemberConfig.class,
    MemberIds.class,
    PeerConnections.class,
    Problem.class,
    RaftStatus.class,
    ReadApi.class,
    SpaceMonitor.class,
    StoreDamage.class
})
package io.actd.extensions.timeline;

import io.actd.statemachine.cluster.ConfChanges;
import io.actd.raft.Entry;
import io.actd.actors.api.Problem;
import io.actd.persistence.backend.StoreDamage;
import io.actd.grpc.metrics.HistogramBuckets;
import io.actd.actors.maintenance.SpaceMonitor;
import io.actd.actors.api.PeerConnections;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.Client;
import io.actd.requests.CallTimes;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.api.ReadApi;
import io.actd.statemachine.CommandPayload;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.MemberIds;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
