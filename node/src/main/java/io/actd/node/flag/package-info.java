/**
 * Parses settings from the command line, the environment or a configuration file into {@link FlagValues} (spec
 * operations.md §1, §2). The flags are defined in {@code flags.table}.
 */
@NullMarked
package io.actd.node.flag;

import org.jspecify.annotations.NullMarked;
