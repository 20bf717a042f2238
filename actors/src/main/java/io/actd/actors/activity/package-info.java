/** The busiest clients and the slowest requests of a member. Start at {@link io.actd.actors.activity.RecentActivity}. */
@NullMarked
package io.actd.actors.activity;

import org.jspecify.annotations.NullMarked;
