/** etcd's v3 discovery: the initial members of a new cluster find each other through a running cluster. */
@NullMarked
package io.actd.node.discovery;

import org.jspecify.annotations.NullMarked;
