/** The training workload. It produces the AOT cache at build time, and warms up a member after a restart. */
@NullMarked
package io.actd.node.aot;

import org.jspecify.annotations.NullMarked;
