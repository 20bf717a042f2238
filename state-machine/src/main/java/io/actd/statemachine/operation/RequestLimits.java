package io.actd.statemachine.operation;

import io.actd.protocol.ExtensionApi;

/**
 * Limits on what clients write (spec requests.md).
 *
 * @param maxRequestBytes the largest encoded command
 * @param maxTxnOps the limit of spec TX-2
 * @param quotaBytes the effective space quota, as Status reports it; 0 or less for none
 */
@ExtensionApi
public record RequestLimits(int maxRequestBytes, int maxTxnOps, long quotaBytes) {
    /** How much a request message may exceed {@code maxRequestBytes}. */
    private static final int MESSAGE_OVERHEAD_BYTES = 512 * 1024;

    /** Throws {@link IllegalArgumentException} if a maximum is negative, or the size is 0. */
    public RequestLimits {
        if (maxRequestBytes <= 0) throw new IllegalArgumentException("maxRequestBytes " + maxRequestBytes);
        if (maxTxnOps < 0) throw new IllegalArgumentException("maxTxnOps " + maxTxnOps);
    }

    /** Returns the size of the largest message that is accepted from a client. */
    public int maxReceiveBytes() {
        return maxRequestBytes + MESSAGE_OVERHEAD_BYTES;
    }
}
