package io.actd.node.server;

import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.http.PageGuard;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.management.cluster.javadsl.ClusterHttpManagementRoutes;
import org.apache.pekko.management.javadsl.PekkoManagement;

/**
 * The routes of Pekko Management. They run in the member's actor system, so the health checks respond while the system
 * of Pekko Cluster is recreated. Only {@code /cluster} then responds with 503.
 */
final class ManagementRoutes {
    private ManagementRoutes() {}

    static Route of(ActorSystem<?> member, PekkoCluster cluster, PageGuard pages, int port) {
        var view = Directives.extractRequest(request -> cluster.current()
                .map(Cluster::get)
                .map(ClusterHttpManagementRoutes::readOnly)
                .orElseGet(ManagementRoutes::unavailable));
        var routes = PekkoManagement.get(member).getRoutes().orElse(view);
        return Directives.extractRequest(request -> {
            var refusal = pages.refusal(request.addAttribute(Exchanges.LOCAL_PORT, port));
            return refusal == null ? routes : Directives.complete(refusal);
        });
    }

    private static Route unavailable() {
        return Directives.pathPrefix(
                "cluster", () -> Directives.complete(StatusCodes.SERVICE_UNAVAILABLE, "Pekko Cluster is starting"));
    }
}
