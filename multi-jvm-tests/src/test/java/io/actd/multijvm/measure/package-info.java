/** Programs that measure a cluster of real processes and print the results. They are not tests and never fail a build. */
@NullMarked
package io.actd.multijvm.measure;

import org.jspecify.annotations.NullMarked;
