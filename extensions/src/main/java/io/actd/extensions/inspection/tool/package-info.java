/** The flags with which commands decode Kubernetes objects. */
@NullMarked
package io.actd.extensions.inspection.tool;

import org.jspecify.annotations.NullMarked;
