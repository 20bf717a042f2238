package io.actd.statemachine.operation;

import io.actd.protocol.api.QuotaDefaults;

/**
 * The limits that one command is subject to, apart from those that are set for prefixes. They depend only on the log.
 *
 * @param defaults as in the command's log entry
 * @param user the command's user if that is a tenant; otherwise empty
 * @param tenantId identifies that user in the records of its leases; 0 if it is no tenant
 */
public record CommandQuota(QuotaDefaults defaults, String user, long tenantId, long maxLeases) {
    /** No limits. */
    public static final CommandQuota NONE = withoutTenant(QuotaDefaults.getDefaultInstance());

    /** Returns the limits of a command whose user is no tenant. */
    public static CommandQuota withoutTenant(QuotaDefaults defaults) {
        return new CommandQuota(defaults, "", 0, Long.MAX_VALUE);
    }

    /** Returns whether quotas limit the command's user. */
    public boolean isTenant() {
        return tenantId != 0;
    }

    /** Returns how many bytes of results may be kept for the user's request IDs. */
    public long maxRequestIdBytes() {
        return isTenant() && defaults.getRequestIdBytes() > 0 ? defaults.getRequestIdBytes() : Long.MAX_VALUE;
    }
}
