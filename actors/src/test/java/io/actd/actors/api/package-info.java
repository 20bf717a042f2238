@NullMarked
package io.actd.actors.api;

import org.jspecify.annotations.NullMarked;
