/** {@code actdctl quota} and {@code actdctl usage}. */
@NullMarked
package io.actd.extensions.quota.tool;

import org.jspecify.annotations.NullMarked;
