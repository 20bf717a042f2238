package io.actd.node.server;

import java.util.List;

/** A process that joins by itself cannot continue under its member ID, and has to join again. */
final class RejoinException extends RuntimeException {
    private final transient List<String> knownUrls;

    /** @param knownUrls the peer URLs of the members that it knew, which discovery may not find */
    RejoinException(String reason, List<String> knownUrls) {
        super(reason);
        this.knownUrls = knownUrls;
    }

    List<String> knownUrls() {
        return knownUrls;
    }
}
