package io.actd.actors.api;

import io.actd.protocol.ExtensionApi;

/** Why a leader hands its leadership to another member. */
@ExtensionApi
public enum TransferReason {
    REQUESTED("a client requested it"),
    SHUTDOWN("it was shutting down"),
    PLACEMENT("managed membership chose another leader"),
    SLOW_CPU("it got too little CPU time"),
    SLOW_WAL("its WAL was slow"),
    SLOW_STORE("its store was slow"),
    SLOW_LINKS("its links to the other voters were slow"),
    FULL_DISK("its disk was nearly full"),
    CORRUPT_STORE("its store was corrupt"),
    LOST_QUORUM("it had lost its quorum");

    private final String text;

    TransferReason(String text) {
        this.text = text;
    }

    /** Returns the words that follow "the leader handed over, because". */
    public String text() {
        return text;
    }

    /** Returns whether something was wrong with the leader. */
    public boolean isFailure() {
        return this != REQUESTED && this != SHUTDOWN && this != PLACEMENT;
    }
}
