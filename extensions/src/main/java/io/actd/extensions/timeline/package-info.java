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
package io.actd.extensions.timeline;

import org.jspecify.annotations.NullMarked;
