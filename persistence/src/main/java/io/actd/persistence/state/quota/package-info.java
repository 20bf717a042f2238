/** Usage reports, and the quotas of prefixes and roles. */
@NullMarked
package io.actd.persistence.state.quota;

import org.jspecify.annotations.NullMarked;
