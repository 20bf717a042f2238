package io.actd.extensions.api;

import io.actd.protocol.peer.PeerProto.CertificateValidity;
import io.actd.protocol.peer.PeerProto.KeyFileError;
import java.util.List;

/**
 * What only the node knows about a member, at one moment.
 *
 * @param connections the number of open connections on the client ports
 * @param pendingFsyncMillis for how long the current sync of the WAL has been running; 0 if there is none
 * @param certificates the certificates that the member depends on
 * @param keyFileErrors the files that its next start would fail to load
 */
public record NodeStatus(
        int connections,
        long pendingFsyncMillis,
        List<CertificateValidity> certificates,
        List<KeyFileError> keyFileErrors) {}
