/** Usage reports, and the quotas of prefixes and roles. */
@NullMarked
package io.actd.statemachine.quota;

import org.jspecify.annotations.NullMarked;
