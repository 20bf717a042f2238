/**
 * Builds the records of the audit log: what clients requested, without values, passwords and tokens. The node module
 * owns the file.
 */
@NullMarked
package io.actd.grpc.audit;

import org.jspecify.annotations.NullMarked;
