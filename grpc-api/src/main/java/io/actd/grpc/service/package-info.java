/** The unary methods: check, then read or propose (spec O-1). */
@NullMarked
package io.actd.grpc.service;

import org.jspecify.annotations.NullMarked;
