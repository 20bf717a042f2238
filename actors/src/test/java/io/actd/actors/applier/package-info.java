@NullMarked
package io.actd.actors.applier;

import org.jspecify.annotations.NullMarked;
