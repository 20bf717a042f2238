/** What the commands of actdctl and actdutl are built from: flags, connections, errors, formats and progress. */
@NullMarked
package io.actd.extensions.api.tool;

import org.jspecify.annotations.NullMarked;
