@NullMarked
package io.actd.actors.corruption;

import org.jspecify.annotations.NullMarked;
