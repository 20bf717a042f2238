package io.actd.extensions.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.extensions.ExtensionServer;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DoctorExtensionTest {
    @Test
    void storeIsCorrupt_clusterStatusSaysSo(@TempDir Path dir) throws Exception {
        try (var server = ExtensionServer.start(dir, new DoctorExtension())) {
            server.member().state().maintenance().markCorrupt("a test says so");
            var status = ExtensionGrpc.newBlockingStub(server.channel())
                    .clusterStatus(ClusterStatusRequest.getDefaultInstance());
            assertEquals("its store is corrupt", status.getMembers(0).getProblem());
        }
    }
}
