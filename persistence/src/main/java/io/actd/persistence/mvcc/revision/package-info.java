/** The format of the stored revisions, and the values that describe changes to keys. */
@NullMarked
package io.actd.persistence.mvcc.revision;

import org.jspecify.annotations.NullMarked;
