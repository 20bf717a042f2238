/** Damages each kind of file of a real member in each way, and compares the data that it then serves with a model. */
@NullMarked
package io.actd.multijvm.damage;

import org.jspecify.annotations.NullMarked;
