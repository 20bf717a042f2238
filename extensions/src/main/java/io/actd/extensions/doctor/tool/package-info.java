/** {@code actdctl doctor}. */
@NullMarked
package io.actd.extensions.doctor.tool;

import org.jspecify.annotations.NullMarked;
