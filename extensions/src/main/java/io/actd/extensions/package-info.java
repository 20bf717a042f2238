/**
 * The features that etcd does not have. Each one is a package below this one, with a class that implements
 * {@link io.actd.extensions.api.Extension}. {@link io.actd.extensions.Extensions} lists them.
 *
 * <p>This is a way to arrange the source code, and not a plug-in system. Nothing is loaded dynamically, and no type
 * here is a public API.
 */
@NullMarked
package io.actd.extensions;

import org.jspecify.annotations.NullMarked;
