package io.actd.node.server;

import io.actd.actors.peer.pekkocluster.PekkoCluster;
import java.util.function.Function;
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

    static Route of(ActorSystem<?> member, PekkoCluster cluster) throws StartupException {
        var routes = clusterRoutes();
        var view = Directives.extractRequest(
                request -> cluster.current().map(Cluster::get).map(routes).orElseGet(ManagementRoutes::unavailable));
        return PekkoManagement.get(member).getRoutes().orElse(view);
    }

    /** Links the optional library, so that its absence fails the start, and not the first request. */
    private static Function<Cluster, Route> clusterRoutes() throws StartupException {
        try {
            return ClusterHttpManagementRoutes::readOnly;
        } catch (NoClassDefFoundError e) {
            var library = "org.apache.pekko:pekko-management-cluster-http_2.13";
            throw new StartupException("--listen-management-urls needs a library: add the dependency " + library, e);
        }
    }

    private static Route unavailable() {
        return Directives.pathPrefix(
                "cluster", () -> Directives.complete(StatusCodes.SERVICE_UNAVAILABLE, "Pekko Cluster is starting"));
    }
}
