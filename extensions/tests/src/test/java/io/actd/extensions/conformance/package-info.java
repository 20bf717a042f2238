/**
 * Checks the guarantees of the request path for every operation on every transport. {@code Case} enumerates them from
 * their definitions, and {@code Fixture} provides the values for their requests. See docs/design/testing.md.
 */
package io.actd.extensions.conformance;
