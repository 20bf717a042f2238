@NullMarked
package io.actd.persistence.testkit;

import org.jspecify.annotations.NullMarked;
