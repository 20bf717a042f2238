package io.actd.node.server;

/** A library that only some members need, and that an application which embeds a member may have to add. */
enum Library {
    ROCKSDB("org.rocksdb", "rocksdbjni", "11.14.0", "org.rocksdb.RocksDB");

    private final String group;
    private final String artifact;
    private final String version;
    private final String className;

    Library(String group, String artifact, String version, String className) {
        this.group = group;
        this.artifact = artifact;
        this.version = version;
        this.className = className;
    }

    /** Returns the version of this build. A test compares it with the POM. */
    String version() {
        return version;
    }

    /**
     * Checks that the class path has this library.
     *
     * @param user what needs it, such as a flag; it begins the message
     * @throws StartupException with the line that adds the library in Maven, Gradle and sbt
     */
    void require(String user) throws StartupException {
        if (ClassPath.has(className)) return;
        throw new StartupException("""
                %1$s needs a library that is not on the class path: add the dependency %2$s:%3$s:%4$s
                Maven: <dependency><groupId>%2$s</groupId><artifactId>%3$s</artifactId><version>%4$s</version></dependency>
                Gradle: implementation("%2$s:%3$s:%4$s")
                sbt: libraryDependencies += "%2$s" %% "%3$s" %% "%4$s\"""".formatted(user, group, artifact, version));
    }
}
