/** The busiest clients and the slowest requests of a member. Start at {@link io.actd.requests.activity.RecentActivity}. */
@NullMarked
package io.actd.requests.activity;

import org.jspecify.annotations.NullMarked;
