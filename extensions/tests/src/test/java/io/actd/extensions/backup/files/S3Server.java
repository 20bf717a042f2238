package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.Programs;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** A real S3 server on loopback with one bucket. While it runs, the AWS SDK's system properties point to it. */
public final class S3Server implements AutoCloseable {
    public static final String BUCKET = "backups";
    public static final String USER = "writer";
    /** Only SeaweedFS has this user. */
    public static final String READER = "reader";

    public static final String SECRET = "test-secret";

    /** MinIO 2025-01-20, SeaweedFS 4.18 and rclone 1.73.3. */
    public enum Kind {
        MINIO,
        SEAWEEDFS,
        RCLONE
    }

    private final int port = Ports.free();
    private final Process process;
    final S3Client client;

    public S3Server(Kind kind, Path directory) throws Exception {
        Files.createDirectories(directory.resolve("data"));
        var output = directory.resolve("output");
        var builder = new ProcessBuilder(command(kind, directory))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        directory.toString(),
                        "MINIO_ROOT_USER",
                        USER,
                        "MINIO_ROOT_PASSWORD",
                        SECRET,
                        "MINIO_BROWSER",
                        "off",
                        "MINIO_UPDATE",
                        "off"));
        process = builder.start();
        client = S3Client.builder()
                .endpointOverride(URI.create(url()))
                .forcePathStyle(true)
                .region(Region.US_EAST_1)
                .credentialsProvider(() -> AwsBasicCredentials.create(USER, SECRET))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .build();
        try {
            Polling.await(kind + " stores objects", Duration.ofMinutes(2), Duration.ofMillis(100), this::tryWrite);
        } catch (AssertionError e) {
            close();
            throw new AssertionError(Files.readString(output), e);
        }
        configure(url(), USER);
    }

    /** Deletes an object of the bucket. */
    public void delete(String key) {
        client.deleteObject(request -> request.bucket(BUCKET).key(key));
    }

    private List<String> command(Kind kind, Path directory) throws IOException {
        var line =
                switch (kind) {
                    case MINIO -> "minio server data --address 127.0.0.1:" + port;
                    case RCLONE ->
                        "rclone serve s3 data --addr 127.0.0.1:" + port + " --auth-key " + USER + "," + SECRET;
                    case SEAWEEDFS -> {
                        Files.writeString(directory.resolve("users.json"), """
                    {"identities": [
                      {"name": "w", "credentials": [{"accessKey": "%s", "secretKey": "%s"}], "actions": ["Admin"]},
                      {"name": "r", "credentials": [{"accessKey": "%s", "secretKey": "%s"}], "actions": ["Read", "List"]}]}
                    """.formatted(USER, SECRET, READER, SECRET));
                        yield "weed server -dir=data -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.peers=none -volume.max=100"
                                + " -master.volumeSizeLimitMB=100"
                                + " -filer.localSocket=filer.sock -s3"
                                + " -s3.localSocket=s3.sock"
                                + " -s3.config=users.json -s3.port.iceberg=0 -s3.port=" + port + " -s3.port.grpc="
                                + Ports.free()
                                + Stream.of(" -master", " -volume", " -filer")
                                        .map(part ->
                                                part + ".port=" + Ports.free() + part + ".port.grpc=" + Ports.free())
                                        .collect(Collectors.joining());
                    }
                };
        var words = line.split(" ");
        words[0] = Programs.require(words[0]).toString();
        return List.of(words);
    }

    private Optional<Object> tryWrite() {
        assertTrue(process.isAlive());
        if (!Ports.isOpen(port)) return Optional.empty();
        try {
            if (client.listBuckets().buckets().isEmpty()) client.createBucket(request -> request.bucket(BUCKET));
            return Optional.of(
                    client.putObject(request -> request.bucket(BUCKET).key("ready"), RequestBody.fromString("x")));
        } catch (SdkException e) {
            return Optional.empty();
        }
    }

    /** Has a host name, because for an IP address the SDK uses path-style requests by itself. */
    public String url() {
        return "http://localhost:" + port;
    }

    /** Sets the endpoint of clients that are created from now on, and the user of all. */
    public static void configure(String endpoint, String user) {
        System.setProperty("aws.endpointUrl", endpoint);
        System.setProperty("aws.region", "us-east-1");
        System.setProperty("aws.accessKeyId", user);
        System.setProperty("aws.secretAccessKey", SECRET);
    }

    static void clearConfiguration() {
        List.of("aws.endpointUrl", "aws.region", "aws.accessKeyId", "aws.secretAccessKey")
                .forEach(System::clearProperty);
    }

    @Override
    public void close() throws InterruptedException {
        clearConfiguration();
        client.close();
        process.destroyForcibly().waitFor();
    }
}
