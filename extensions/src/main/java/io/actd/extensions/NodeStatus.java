package io.actd.extensions;

import io.actd.protocol.peer.PeerProto.CertificateValidity;
import java.util.List;

/**
 * What only the node knows about a member, at one moment.
 *
 * @param connections the number of open connections on the client ports
 * @param pendingFsyncMillis for how long the current sync of the WAL has been running; 0 if there is none
 * @param certificates the certificates that clients and peers depend on
 */
public record NodeStatus(int connections, long pendingFsyncMillis, List<CertificateValidity> certificates) {}
