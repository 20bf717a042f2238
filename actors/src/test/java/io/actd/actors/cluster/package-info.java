/** Tests with whole members, which have real files and are linked in one JVM. */
@NullMarked
package io.actd.actors.cluster;

import org.jspecify.annotations.NullMarked;
