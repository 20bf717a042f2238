/** etcdctl's commands on leases, locks and elections. */
@NullMarked
package io.actd.cli.actdctl.lease;

import org.jspecify.annotations.NullMarked;
