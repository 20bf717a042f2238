@NullMarked
package io.actd.persistence.backend;

import org.jspecify.annotations.NullMarked;
