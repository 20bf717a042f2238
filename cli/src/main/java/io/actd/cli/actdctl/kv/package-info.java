/** etcdctl's commands on keys. */
@NullMarked
package io.actd.cli.actdctl.kv;

import org.jspecify.annotations.NullMarked;
