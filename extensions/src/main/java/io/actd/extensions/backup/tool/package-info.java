/** {@code actdctl backup} and {@code actdutl backup}, which record, verify and restore a continuous backup. */
@NullMarked
package io.actd.extensions.backup.tool;

import org.jspecify.annotations.NullMarked;
