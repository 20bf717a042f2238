/** Shared parts of the command line tools: errors, formats, progress. */
@NullMarked
package io.actd.cli.common;

import org.jspecify.annotations.NullMarked;
