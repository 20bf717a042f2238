/** The operations on one member's store as a whole (spec maintenance.md). */
@NullMarked
package io.actd.requests.maintenance;

import org.jspecify.annotations.NullMarked;
