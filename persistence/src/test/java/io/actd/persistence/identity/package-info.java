@NullMarked
package io.actd.persistence.identity;

import org.jspecify.annotations.NullMarked;
