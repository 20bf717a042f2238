package io.actd.actors.api;

import io.actd.protocol.ByteSizes;

/**
 * The lack of space for which a member is out of service.
 *
 * @param cause for example {@code its disk is nearly full}
 * @param missingBytes the further disk space that would end the shortage; 0 if the disk is not the cause
 * @param stopsReplication whether further entries could crash the process, so that it ignores the leader
 */
public record SpaceShortage(String cause, long missingBytes, boolean stopsReplication) {
    /** Describes the shortage for operators. */
    public String reason() {
        return missingBytes == 0 ? cause : cause + ", and it needs " + ByteSizes.text(missingBytes) + " more";
    }
}
