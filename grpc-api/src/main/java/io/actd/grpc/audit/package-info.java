/** The audit log's lines: what clients asked for, without values, passwords and tokens. The file belongs to the node. */
@NullMarked
package io.actd.grpc.audit;

import org.jspecify.annotations.NullMarked;
