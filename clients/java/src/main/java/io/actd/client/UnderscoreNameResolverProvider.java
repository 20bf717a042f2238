package io.actd.client;

import io.actd.client.internal.Threads;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Resolves host names that contain an underscore, as Docker Compose generates them. gRPC's own resolver rejects such
 * names.
 */
final class UnderscoreNameResolverProvider extends NameResolverProvider {
    private static final String SCHEME = "actd-host";

    /** The gRPC target for {@code HOST:PORT}. */
    static String target(String address) {
        return SCHEME + ":///" + address;
    }

    @Override
    public String getDefaultScheme() {
        return SCHEME;
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return 5;
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        String address = target.getPath().substring(1);
        int colon = address.lastIndexOf(':');
        return new Resolver(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    }

    private static final class Resolver extends NameResolver {
        private final String host;
        private final int port;
        private final AtomicBoolean running = new AtomicBoolean();
        private @Nullable Listener2 listener;

        Resolver(String host, int port) {
            this.host = host;
            this.port = port;
        }

        /** The name that the server's certificate must have. */
        @Override
        public String getServiceAuthority() {
            return host;
        }

        @Override
        public void start(Listener2 listener) {
            this.listener = listener;
            refresh();
        }

        @Override
        public void refresh() {
            var currentListener = listener;
            if (currentListener == null || !running.compareAndSet(false, true)) return;
            Threads.start("actd-client-dns", () -> {
                var found = resolve();
                running.set(false);
                currentListener.onResult(
                        ResolutionResult.newBuilder().setAddressesOrError(found).build());
            });
        }

        private StatusOr<List<EquivalentAddressGroup>> resolve() {
            try {
                return StatusOr.fromValue(Arrays.stream(InetAddress.getAllByName(host))
                        .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, port)))
                        .toList());
            } catch (UnknownHostException e) {
                return StatusOr.fromStatus(Status.UNAVAILABLE.withDescription("Unable to resolve host " + host));
            }
        }

        @Override
        public void shutdown() {}
    }
}
