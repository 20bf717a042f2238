/**
 * The methods with which people look into a store: {@code Search} finds keys by a text, {@code LeaseList} shows leases
 * with the locks that they hold, and {@code Decode} makes Kubernetes objects and the values of Pekko Persistence
 * readable. None of them changes anything.
 */
@NullMarked
package io.actd.extensions.inspection;

import org.jspecify.annotations.NullMarked;
