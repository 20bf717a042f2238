/**
 * Limits what tenants may store and how fast they may send requests, and reports what is stored under a prefix. Start
 * at {@link io.actd.extensions.quota.QuotaExtension}.
 *
 * <p>{@code QuotaTable} has the replicated limits and counts the usage. {@code QuotaStep} enforces the limits on keys
 * and leases while a command is applied. {@code RoleLimits} enforces the rates and the number of watches on each member
 * separately.
 */
@NullMarked
package io.actd.extensions.quota;

import org.jspecify.annotations.NullMarked;
