/** {@code actdctl history}, {@code diff}, {@code changes} and {@code undo}, on a cluster or a backup. */
@NullMarked
package io.actd.extensions.timetravel.tool;

import org.jspecify.annotations.NullMarked;
