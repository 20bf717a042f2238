/**
 * The audit log: one line of JSON for each request of a client, and for each change of managed membership. It never
 * contains values, passwords or tokens.
 *
 * <p>{@code AuditLog} listens to the calls and builds the lines, {@code AuditedFields} decides which fields of a
 * request they show, and {@code AuditFile} writes them to an {@code AuditOutput}. {@code LogReaders} sums up the calls
 * of a continuous backup.
 */
@NullMarked
package io.actd.extensions.audit;

import org.jspecify.annotations.NullMarked;
