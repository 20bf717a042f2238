/**
 * Health checks of service instances. The leader probes each check that is defined under {@code /health/checks/}, and
 * keeps the instance's key in the store only while the check passes.
 * {@link io.actd.extensions.registry.health.ServiceChecker} is the entry point.
 *
 * <pre>
 * ListWatch ──changes──► ServiceChecker ──one each──► Check ──► Prober ──► HTTP, TCP or gRPC
 *                                                      └──Txn──► status and instance keys
 * </pre>
 */
@NullMarked
package io.actd.extensions.registry.health;

import org.jspecify.annotations.NullMarked;
