/** Tests with malformed and abusive requests. */
@NullMarked
package io.actd.multijvm.badinput;

import org.jspecify.annotations.NullMarked;
