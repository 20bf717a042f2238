package io.actd.node.server;

import io.actd.node.config.NodeConfig;
import io.actd.persistence.backend.engine.StorageEngine;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the class path, which an embedded member shares with its application. A missing or incompatible library would
 * otherwise cause a {@link LinkageError}, possibly after the member has joined its cluster.
 */
final class ClassPath {
    private static final Logger log = LoggerFactory.getLogger(ClassPath.class);

    /** The version of this build. A test compares it with the POM. */
    static final String NETTY_VERSION = "4.2.22.Final";

    /** One class from each module of Netty that a member uses. Netty 4.1 has them too. */
    private static final List<String> NETTY_CLASSES = List.of(
            "io.netty.util.ReferenceCounted",
            "io.netty.buffer.ByteBufAllocator",
            "io.netty.resolver.AddressResolver",
            "io.netty.channel.ChannelHandler",
            "io.netty.handler.ssl.ClientAuth",
            "io.netty.handler.codec.CodecException",
            "io.netty.handler.codec.compression.ZlibWrapper",
            "io.netty.handler.codec.http.HttpMethod",
            "io.netty.handler.codec.http2.Http2Error");

    private static final String NETTY_REMEDY = """
            Give all modules of Netty one version.
            Maven, first in <dependencyManagement><dependencies>: <dependency><groupId>io.netty</groupId>\
            <artifactId>netty-bom</artifactId><version>%1$s</version><type>pom</type><scope>import</scope></dependency>
            Gradle: implementation(enforcedPlatform("io.netty:netty-bom:%1$s"))
            sbt: libraryDependencies += "io.netty" %% "netty-all" %% "%1$s\"""".formatted(NETTY_VERSION);

    private ClassPath() {}

    /**
     * Checks that the libraries which this member needs are present and compatible. Blocking I/O, which writes nothing.
     *
     * @throws StartupException with the remedy for Maven, Gradle and sbt
     */
    static void check(NodeConfig config) throws StartupException {
        checkNetty();
        var rocksDbUser = rocksDbUser(config);
        if (rocksDbUser.isPresent()) Library.ROCKSDB.require(rocksDbUser.get());
    }

    private static void checkNetty() throws StartupException {
        var versions = nettyVersions();
        // Only Netty 4.2 has this class. It also reveals Netty 4.1 in an uber jar, which lacks Netty's manifests.
        if (!has("io.netty.channel.IoHandler")
                || versions.values().stream().anyMatch(version -> version.matches("4\\.[01]\\..*"))) {
            var found = versions.isEmpty() ? "an older one" : versions.toString();
            throw new StartupException(
                    "the member needs Netty 4.2, but the class path has " + found + ". " + NETTY_REMEDY);
        }
        if (versions.values().stream().distinct().count() > 1) {
            log.warn("the class path has modules of Netty in different versions: {}. {}", versions, NETTY_REMEDY);
        }
    }

    /**
     * Returns the versions of the jars from which the member gets Netty, by their titles. Netty's own
     * {@code Version.identify} would also report modules that the member does not use, or that other jars hide.
     */
    private static SortedMap<String, String> nettyVersions() {
        var versions = new TreeMap<String, String>();
        for (var name : NETTY_CLASSES) {
            load(name).map(Class::getPackage).ifPresent(jar -> {
                var title = jar.getImplementationTitle();
                var version = jar.getImplementationVersion();
                if (title != null && title.startsWith("Netty/") && version != null) versions.put(title, version);
            });
        }
        return versions;
    }

    /** Returns what makes this member use RocksDB, or empty if it uses only LevelDB. */
    private static Optional<String> rocksDbUser(NodeConfig config) {
        if (config.backend().isPresent()) {
            return config.backend().filter(StorageEngine.ROCKSDB::equals).map(engine -> "--backend=rocksdb");
        }
        if (StorageEngine.platformDefault() == StorageEngine.ROCKSDB) {
            return Optional.of("the storage engine RocksDB, which every platform but Linux with glibc on x86-64 uses,");
        }
        return DataDir.stores(config).stream()
                .filter(store -> StorageEngine.of(store).equals(Optional.of(StorageEngine.ROCKSDB)))
                .findFirst()
                .map(store -> "the store in " + store + ", which RocksDB has created,");
    }

    /** Returns whether a class can be loaded. It is not initialized. */
    static boolean has(String className) {
        return load(className).isPresent();
    }

    private static Optional<Class<?>> load(String className) {
        try {
            return Optional.of(Class.forName(className, false, ClassPath.class.getClassLoader()));
        } catch (ClassNotFoundException | NoClassDefFoundError absent) {
            return Optional.empty();
        }
    }
}
