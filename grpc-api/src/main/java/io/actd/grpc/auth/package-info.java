/** The cryptography behind authentication, such as JWTs and password hashes (spec auth.md). */
@NullMarked
package io.actd.grpc.auth;

import org.jspecify.annotations.NullMarked;
