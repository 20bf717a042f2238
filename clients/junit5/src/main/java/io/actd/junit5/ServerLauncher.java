package io.actd.junit5;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.JarURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.jar.JarFile;

/**
 * Starts members in an isolated class loader or in separate JVMs. Either sees only the JDK and the server's jars, which
 * are bundled in this jar, so the test may use any version of Pekko, Scala, gRPC or Netty.
 * {@code -Dactd.server.lib=DIR} uses the jars in DIR instead.
 */
final class ServerLauncher implements AutoCloseable {
    private static final String BUNDLE = "/META-INF/actd-server/";

    /** This module also loads in Java 17, so that it can explain itself and does not break other tests. */
    static final boolean IS_JVM_SUPPORTED = Runtime.version().feature() >= 25;

    private final List<JarFile> cachedJars = new ArrayList<>();
    private final URLClassLoader classes;

    /** @param dir directory for the unpacked jars */
    ServerLauncher(Path dir) throws IOException {
        var urls = new ArrayList<URL>();
        for (var jar : jars(dir)) urls.add(preferCompleteJar(jar));
        urls.add(ServerLauncher.class.getProtectionDomain().getCodeSource().getLocation());
        classes = new URLClassLoader("actd", urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
            /**
             * Hides manifests. Pekko reads them to compare versions, which takes long and is not needed for these jars.
             */
            @Override
            public Enumeration<URL> findResources(String name) throws IOException {
                return name.equals(JarFile.MANIFEST_NAME) ? Collections.emptyEnumeration() : super.findResources(name);
            }
        };
    }

    /**
     * The bundled jar of RocksDB has native libraries for only some platforms. If the test's class path has the
     * complete jar of the same version, this returns that one. For any other jar, it returns the argument.
     */
    private static URL preferCompleteJar(Path bundled) throws IOException {
        var name = bundled.getFileName().toString();
        if (name.startsWith("rocksdbjni-")) {
            var loader = ServerLauncher.class.getClassLoader();
            for (var found : Collections.list(loader.getResources("org/rocksdb/RocksDB.class"))) {
                if (found.openConnection() instanceof JarURLConnection jar
                        && jar.getJarFileURL().getPath().endsWith("/" + name)) {
                    return jar.getJarFileURL();
                }
            }
        }
        return bundled.toUri().toURL();
    }

    private List<Path> jars(Path dir) throws IOException {
        var elsewhere = System.getProperty("actd.server.lib");
        if (elsewhere != null) {
            try (var files = Files.list(Path.of(elsewhere))) {
                return files.filter(file -> file.toString().endsWith(".jar"))
                        .sorted()
                        .toList();
            }
        }
        var unpacked = new ArrayList<Path>();
        for (var name : read(BUNDLE + "index").lines().toList()) {
            try (var jar = ServerLauncher.class.getResourceAsStream(BUNDLE + name)) {
                if (jar == null) throw new IOException("actd-junit5 lacks " + name);
                var file = dir.resolve(name);
                Files.copy(jar, file);
                unpacked.add(file);
                cachedJars.add(openCached(file));
            }
        }
        return unpacked;
    }

    /**
     * Puts a jar into the cache from which the JDK reads resources by their URL. Members that start together would
     * otherwise open it several times. Only the cached instance can be closed, and Windows cannot delete an open file.
     */
    private static JarFile openCached(Path jar) throws IOException {
        var url = URI.create("jar:" + jar.toUri().toURL() + "!/").toURL();
        return ((JarURLConnection) url.openConnection()).getJarFile();
    }

    private static String read(String resource) throws IOException {
        try (var content = ServerLauncher.class.getResourceAsStream(resource)) {
            if (content == null) throw new IOException("no server in the jar of actd-junit5; set -Dactd.server.lib");
            return new String(content.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /**
     * Starts a member, and returns when it serves clients.
     *
     * @param onLaunch gets the ID of the member's process, unless that is this JVM
     */
    Server start(Map<String, String> flags, boolean separateProcess, LongConsumer onLaunch) {
        try {
            var etcd = System.getProperty("actd.etcd");
            if (etcd != null) return new EtcdProcess(etcd, flags, onLaunch);
            if (separateProcess) return ActdProcess.start(classPath(), flags, onLaunch);
            var server = withServerClassLoader(() -> classes.loadClass("io.actd.junit5.server.EmbeddedServer")
                    .getConstructor(Map.class, String.class)
                    .newInstance(flags, System.getProperty("actd.log", "ERROR")));
            return (Server) Proxy.newProxyInstance(
                    Server.class.getClassLoader(),
                    new Class<?>[] {Server.class},
                    (proxy, method, arguments) -> method.isDefault()
                            ? InvocationHandler.invokeDefault(proxy, method, arguments)
                            : withServerClassLoader(() -> server.getClass()
                                    .getMethod(method.getName(), method.getParameterTypes())
                                    .invoke(server, arguments)));
        } catch (ReflectiveOperationException | IOException | URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    private String classPath() throws URISyntaxException {
        var paths = new ArrayList<String>();
        for (var url : classes.getURLs()) paths.add(Path.of(url.toURI()).toString());
        return String.join(File.pathSeparator, paths);
    }

    private interface Work {
        Object run() throws ReflectiveOperationException;
    }

    /** Pekko finds its configuration through the thread's class loader. */
    private Object withServerClassLoader(Work work) throws ReflectiveOperationException {
        var thread = Thread.currentThread();
        var before = thread.getContextClassLoader();
        thread.setContextClassLoader(classes);
        try {
            return work.run();
        } catch (InvocationTargetException e) {
            var cause = e.getCause();
            throw new IllegalStateException("actd: " + (cause == null ? e : cause.getMessage()), cause);
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    @Override
    public void close() {
        try {
            classes.close();
            for (var jar : cachedJars) jar.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
