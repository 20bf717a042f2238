@NullMarked
package io.actd.persistence.environment;

import org.jspecify.annotations.NullMarked;
