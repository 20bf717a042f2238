/** The recent metrics and events of a cluster, in memory. The recorders add events to the {@link io.actd.actors.history.RecentHistory}, the
 * process adds samples, and the {@link io.actd.actors.history.ReportExchange} adds those of the peers. */
@NullMarked
package io.actd.actors.history;

import org.jspecify.annotations.NullMarked;
