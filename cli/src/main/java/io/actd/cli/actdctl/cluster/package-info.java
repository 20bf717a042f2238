/** etcdctl's commands on members and their stores. */
@NullMarked
package io.actd.cli.actdctl.cluster;

import org.jspecify.annotations.NullMarked;
