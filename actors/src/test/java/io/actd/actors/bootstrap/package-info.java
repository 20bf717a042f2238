@NullMarked
package io.actd.actors.bootstrap;

import org.jspecify.annotations.NullMarked;
