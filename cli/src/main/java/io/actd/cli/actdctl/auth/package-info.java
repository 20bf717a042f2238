/** etcdctl's commands on users and roles. */
@NullMarked
package io.actd.cli.actdctl.auth;

import org.jspecify.annotations.NullMarked;
