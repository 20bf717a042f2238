package io.actd.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Standalone Maven projects outside this build. Their local repository holds this build's artifacts as {@code mvn
 * install} would leave them, plus symbolic links to the rest of the user's repository. Nothing of actd is installed
 * into the user's repository, and nothing is downloaded twice.
 */
final class MavenProjects {
    static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

    /** For JVMs that mostly load classes. A small young generation touches less new memory. */
    static final String JVM_OPTIONS = System.getProperty("consumer.jvm.options") + " -Xmn32m";

    private static final String VERSION = System.getProperty("actd.version");
    private static final String JAVA_HOME = System.getProperty("java.home");

    private final Path dir;
    private final List<String> names = new ArrayList<>();

    MavenProjects(Path dir) {
        this.dir = dir;
    }

    /** @param dependencies {@code <dependency>} elements */
    void create(String name, String dependencies) throws IOException {
        names.add(name);
        write(name + "/pom.xml", pom(name, """
                <properties>
                  <maven.compiler.release>17</maven.compiler.release>
                  <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
                  <argLine>%s</argLine>
                </properties>
                <dependencies>%s</dependencies>
                <build><plugins>%s</plugins></build>
                """.formatted(
                        JVM_OPTIONS,
                        dependencies,
                        plugin("resources") + plugin("compiler") + plugin("surefire") + plugin("dependency"))));
    }

    void setProperty(String name, String property, String value) throws IOException {
        insertBefore("</properties>", name, "<" + property + ">" + value + "</" + property + ">");
    }

    /** @param option of the JVM that runs the project's tests */
    void addTestOption(String name, String option) throws IOException {
        insertBefore("</argLine>", name, " " + option);
    }

    /** @param element a child of {@code <project>}, such as {@code <dependencyManagement>} */
    void addToPom(String name, String element) throws IOException {
        insertBefore("</project>", name, element);
    }

    private void insertBefore(String endTag, String name, String text) throws IOException {
        var pom = dir.resolve(name).resolve("pom.xml");
        Files.writeString(pom, Files.readString(pom).replace(endTag, text + endTag));
    }

    private static String pom(String name, String content) {
        return """
                <project>
                  <modelVersion>4.0.0</modelVersion>
                  <groupId>example</groupId><artifactId>%s</artifactId><version>1</version>
                  %s
                </project>
                """.formatted(name, content);
    }

    /** The plugin in the version that this build uses, which is already downloaded. */
    private static String plugin(String name) throws IOException {
        var parent = Files.readString(ROOT.resolve("pom.xml")).replaceAll("\\s", "");
        var id = "<artifactId>maven-" + name + "-plugin</artifactId>";
        var version = between(parent, id + "<version>", "<");
        if (version.startsWith("${")) version = between(parent, "<" + between(version, "${", "}") + ">", "<");
        return "<plugin>" + id + "<version>" + version + "</version></plugin>";
    }

    private static String between(String text, String before, String after) {
        assertTrue(text.contains(before), before);
        int start = text.indexOf(before) + before.length();
        return text.substring(start, text.indexOf(after, start));
    }

    void write(String path, String content) throws IOException {
        var file = dir.resolve(path);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }

    /** Compiles all projects and runs their tests in one run of Maven. Returns its output. */
    String build() throws IOException, InterruptedException {
        write(
                "pom.xml",
                pom(
                        "all",
                        "<packaging>pom</packaging><modules><module>" + String.join("</module><module>", names)
                                + "</module></modules><build><plugins>" + plugin("dependency") + "</plugins></build>"));
        var command = new ArrayList<>(List.of(
                Path.of(System.getProperty("consumer.maven.home"), "bin", "mvn").toString(),
                "--batch-mode",
                "-Dmaven.repo.local=" + repository(),
                "-Dmdep.outputFile=target/classpath",
                "test",
                "dependency:build-classpath"));
        var settings = System.getProperty("consumer.maven.settings");
        if (Files.exists(Path.of(settings))) command.add("--settings=" + settings);
        if (System.getProperty("consumer.maven.network").equals("offline=true")) command.add("--offline");
        return run(dir, command);
    }

    Path repository() throws IOException {
        var users = Path.of(System.getProperty("consumer.maven.repository"));
        var own = dir.resolve("repository");
        linkAllBut("io", users, own);
        linkAllBut("actd", users.resolve("io"), own.resolve("io"));
        install(own, "actd-parent", "pom", ROOT.resolve("pom.xml"));
        for (var module : modules()) {
            var pom = Files.readString(module.resolve("pom.xml"));
            var artifact = between(pom.substring(pom.indexOf("</parent>")), "<artifactId>", "<");
            var jar = Stream.of("target", "target/actd/lib")
                    .map(place -> module.resolve(place).resolve(artifact + "-" + VERSION + ".jar"))
                    .filter(Files::exists)
                    .findFirst();
            if (jar.isEmpty()) continue;
            install(own, artifact, "jar", jar.get());
            var shaded = module.resolve("target/pom.xml");
            install(own, artifact, "pom", Files.exists(shaded) ? shaded : module.resolve("pom.xml"));
        }
        return own;
    }

    /** The directories of the modules that the root POM lists. */
    private static List<Path> modules() throws IOException {
        return Pattern.compile("<module>(.+?)</module>")
                .matcher(Files.readString(ROOT.resolve("pom.xml")))
                .results()
                .map(module -> ROOT.resolve(module.group(1)))
                .toList();
    }

    private static void linkAllBut(String name, Path from, Path to) throws IOException {
        Files.createDirectories(to);
        for (var entry : list(from)) {
            if (!entry.endsWith(name)) Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
        }
    }

    private static void install(Path repository, String artifact, String type, Path file) throws IOException {
        var place = Files.createDirectories(repository.resolve("io/actd/" + artifact + "/" + VERSION));
        Files.copy(file, place.resolve(artifact + "-" + VERSION + "." + type)); // Maven rejects a link
    }

    /** JUnit would log a warning for each link when it deletes the directory. */
    void deleteLinks() throws IOException {
        try (var files = Files.walk(dir)) {
            for (var link : files.filter(Files::isSymbolicLink).toList()) Files.delete(link);
        }
    }

    static List<Path> list(Path directory) throws IOException {
        try (var entries = Files.list(directory)) {
            return entries.toList();
        }
    }

    /** The file names of the jars that Maven has resolved for a project. */
    List<String> jars(String name) throws IOException {
        return Stream.of(classPath(name).split(File.pathSeparator))
                .map(jar -> Path.of(jar).getFileName().toString())
                .toList();
    }

    /** The total size of the jars that Maven has resolved for a project, except those of JUnit. */
    long jarBytes(String name) throws IOException {
        return Stream.of(classPath(name).split(File.pathSeparator))
                .map(File::new)
                .filter(jar -> !jar.getName().startsWith("junit-"))
                .mapToLong(File::length)
                .sum();
    }

    boolean hasBuilt(String name, String file) {
        return Files.exists(dir.resolve(name).resolve("target").resolve(file));
    }

    private String classPath(String name) throws IOException {
        return Files.readString(dir.resolve(name).resolve("target/classpath"));
    }

    /**
     * Runs the project's class {@code Main}, whose JVM must exit by itself with status 0. Returns its output.
     *
     * @param options of the JVM
     */
    String runMain(String name, String... options) throws IOException, InterruptedException {
        return runMain(Path.of(JAVA_HOME), name, options);
    }

    String runMain(Path jdk, String name, String... options) throws IOException, InterruptedException {
        return run(dir.resolve(name), mainCommand(jdk, name, options));
    }

    /** Compiles a file of Scala. The project must depend on {@code scala-compiler}, and be built. */
    void compileScala(Path jdk, String name, String source) throws IOException, InterruptedException {
        write(name + "/Main.scala", source);
        Files.createDirectories(dir.resolve(name).resolve("target/classes"));
        var command = javaCommand(jdk, name);
        command.addAll(List.of("scala.tools.nsc.Main", "-usejavacp", "-d", "target/classes", "Main.scala"));
        run(dir.resolve(name), command);
    }

    /** Like {@link #runMain(String, String...)}, for a JVM that must exit with status 1. */
    String runFailingMain(String name, String... options) throws IOException, InterruptedException {
        return run(dir.resolve(name), mainCommand(Path.of(JAVA_HOME), name, options), 1);
    }

    List<String> mainCommand(Path jdk, String name, String... options) throws IOException {
        var command = javaCommand(jdk, name, options);
        command.add("Main");
        return command;
    }

    private List<String> javaCommand(Path jdk, String name, String... options) throws IOException {
        var command = new ArrayList<>(List.of(jdk.resolve("bin/java").toString()));
        command.addAll(List.of(JVM_OPTIONS.split(" +")));
        command.addAll(List.of(options));
        var classes = dir.resolve(name).resolve("target/classes");
        command.addAll(List.of("-cp", classes + File.pathSeparator + classPath(name)));
        return command;
    }

    static String run(Path directory, List<String> command) throws IOException, InterruptedException {
        return run(directory, command, 0);
    }

    private static String run(Path directory, List<String> command, int status)
            throws IOException, InterruptedException {
        var log = directory.resolve("output");
        var builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("JAVA_HOME", JAVA_HOME);
        for (var variable : List.of("MAVEN_OPTS", "GRADLE_OPTS")) {
            builder.environment().merge(variable, JVM_OPTIONS, (given, quick) -> given + " " + quick);
        }
        builder.environment().keySet().removeAll(List.of("MAVEN_ARGS", "MAVEN_BASEDIR"));
        var process = builder.start();
        try {
            boolean exited = process.waitFor(10, TimeUnit.MINUTES);
            var output = Files.readString(log);
            assertTrue(exited, "the JVM does not exit:\n" + output);
            assertEquals(status, process.exitValue(), output);
            return output;
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
