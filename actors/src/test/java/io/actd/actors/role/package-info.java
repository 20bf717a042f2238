@NullMarked
package io.actd.actors.role;

import org.jspecify.annotations.NullMarked;
