/** Usage reports, and the quotas of prefixes. */
@NullMarked
package io.actd.persistence.state.quota;

import org.jspecify.annotations.NullMarked;
