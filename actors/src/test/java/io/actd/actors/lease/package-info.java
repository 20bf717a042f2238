@NullMarked
package io.actd.actors.lease;

import org.jspecify.annotations.NullMarked;
