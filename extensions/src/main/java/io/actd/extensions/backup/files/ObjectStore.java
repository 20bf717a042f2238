package io.actd.extensions.backup.files;

import com.google.common.base.Strings;
import com.google.common.hash.Hashing;
import com.google.common.io.ByteSource;
import com.google.common.io.MoreFiles;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.persistence.environment.ProgressReporter.Unit;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.SystemPropertyTlsKeyManagersProvider;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * The objects under one prefix of an S3 bucket; names are relative to the prefix. This is the only class that uses the
 * AWS SDK. It avoids what S3 servers implement differently: trailing checksums, the order of listings,
 * {@code start-after} and conditional writes. Each request has a timeout, and the SDK retries it a few times.
 * Thread-safe.
 */
final class ObjectStore implements AutoCloseable {
    static final int PART_BYTES = 8 << 20;
    private static final int MAX_PARTS = 10_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    /** A request gets more time for its body. A socket's own timeout does not end a blocked write. */
    private static final long MIN_BYTES_PER_SECOND = 100_000;

    private static final Pattern URL = Pattern.compile("s3://([\\w.-]+)((?:/(?!\\.\\.?(?:/|$))[^/]+)*)/*");

    private record UploadMarker(String key, @Nullable String uploadId) {}

    private final S3Client client;
    private final String bucket;
    /** Empty, or ends with a slash. */
    private final String prefix;

    private final Duration timeout;
    private final Consumer<String> log;

    /** Uses the credentials, region and endpoint of the SDK's default chains. Sends no request to the store yet. */
    static ObjectStore open(String url, Consumer<String> log) throws IOException {
        return new ObjectStore(url, TIMEOUT, log);
    }

    ObjectStore(String url, Duration timeout, Consumer<String> log) throws IOException {
        var parts = URL.matcher(url);
        if (!parts.matches()) throw CommandException.badArguments(url + ": expected a directory or s3://BUCKET/PREFIX");
        this.bucket = parts.group(1);
        this.prefix = (parts.group(2) + "/").substring(1);
        this.timeout = timeout;
        this.log = log;
        var endpoints = S3EndpointProvider.defaultProvider();
        this.client = call("open", "", () -> S3Client.builder()
                .region(region())
                .httpClientBuilder(Apache5HttpClient.builder()
                        .tlsSocketStrategy(ObjectStoreTls.strategy(
                                SystemPropertyTlsKeyManagersProvider.create().keyManagers())))
                // A custom endpoint rarely has a DNS name for each bucket.
                .endpointProvider(request -> endpoints.resolveEndpoint(request.toBuilder()
                        .forcePathStyle(request.endpoint() != null)
                        .build()))
                // Content-MD5 protects uploads instead, and the files have their own checksums.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .overrideConfiguration(all -> all.apiCallAttemptTimeout(timeout))
                .build());
    }

    private static Region region() {
        try {
            return new DefaultAwsRegionProviderChain().getRegion();
        } catch (SdkException notConfigured) {
            return Region.US_EAST_1;
        }
    }

    /** Returns the size of each object, sorted by name. Fails unless the server sends the whole listing. */
    SortedMap<String, Long> list() throws IOException {
        return call("list", "", () -> {
            var sizes = new TreeMap<String, Long>();
            Listing.forEach(this::listObjects, object -> {
                if (object.key().startsWith(prefix)) sizes.put(object.key().substring(prefix.length()), object.size());
            });
            return sizes;
        });
    }

    private Listing.Page<S3Object, String> listObjects(@Nullable String token) {
        var page = client.listObjectsV2(
                request -> request.bucket(bucket).prefix(prefix).continuationToken(token));
        return new Listing.Page<>(
                page.contents(), page.isTruncated(), Strings.emptyToNull(page.nextContinuationToken()));
    }

    private Listing.Page<MultipartUpload, UploadMarker> listUploads(String start, @Nullable UploadMarker after) {
        var page = client.listMultipartUploads(request -> {
            request.bucket(bucket).prefix(prefix + start);
            if (after != null) request.keyMarker(after.key()).uploadIdMarker(after.uploadId());
        });
        var next = Strings.isNullOrEmpty(page.nextKeyMarker())
                ? null
                : new UploadMarker(page.nextKeyMarker(), Strings.emptyToNull(page.nextUploadIdMarker()));
        return new Listing.Page<>(page.uploads(), page.isTruncated(), next);
    }

    /** Returns the content of a small object; empty if it does not exist. */
    byte[] read(String name) throws IOException {
        return read(name, 1 << 20);
    }

    /** Returns at most this many bytes from the start of an object; none if it does not exist. */
    byte[] read(String name, int maxBytes) throws IOException {
        return call("read", name, () -> {
            try {
                return readPart(name, 0, maxBytes);
            } catch (NoSuchKeyException e) {
                return new byte[0];
            }
        });
    }

    private byte[] readPart(String name, long offset, long bytes) {
        return client.getObjectAsBytes(request -> request.bucket(bucket)
                        .key(prefix + name)
                        .range("bytes=" + offset + "-" + (offset + bytes - 1))
                        .overrideConfiguration(timeoutFor(bytes)))
                .asByteArrayUnsafe();
    }

    /** Copies an object of this size to a file, in parts that are retried separately. */
    void download(String name, long bytes, Path file) throws IOException {
        MoreFiles.createParentDirectories(file);
        try (var out = Files.newOutputStream(file);
                var progress = new ProgressBar("downloading " + name, Unit.BYTES, bytes, log)) {
            for (long next = 0; next < bytes; next += PART_BYTES) {
                long offset = next;
                var part = call("read", name, () -> readPart(name, offset, Math.min(PART_BYTES, bytes - offset)));
                out.write(part);
                progress.add(part.length);
            }
        }
    }

    /**
     * Creates or replaces an object, with one part in memory at a time. After a failure the object may exist
     * nevertheless.
     */
    void upload(String name, ByteSource content) throws IOException {
        long bytes = content.size();
        if (bytes > PART_BYTES) {
            uploadParts(name, content, bytes);
            return;
        }
        var body = content.read();
        call(
                "write",
                name,
                () -> client.putObject(
                        request -> request.bucket(bucket)
                                .key(prefix + name)
                                .contentMD5(md5(body))
                                .overrideConfiguration(timeoutFor(bytes)),
                        RequestBody.fromBytes(body)));
    }

    private void uploadParts(String name, ByteSource content, long bytes) throws IOException {
        abortUploads(name, name::equals); // of an earlier attempt; MinIO lists them only by their whole key
        var key = prefix + name;
        var id = call(
                        "write",
                        name,
                        () -> client.createMultipartUpload(
                                request -> request.bucket(bucket).key(key)))
                .uploadId();
        long partBytes = Math.max(PART_BYTES, Math.ceilDiv(bytes, MAX_PARTS));
        var parts = new ArrayList<CompletedPart>();
        try (var progress = new ProgressBar("uploading " + name, Unit.BYTES, bytes, log)) {
            for (long offset = 0; offset < bytes; offset += partBytes) {
                var part = content.slice(offset, partBytes).read();
                parts.add(uploadPart(name, id, parts.size() + 1, part));
                progress.add(part.length);
            }
        }
        call(
                "write",
                name,
                () -> client.completeMultipartUpload(request -> request.bucket(bucket)
                        .key(key)
                        .uploadId(id)
                        .multipartUpload(upload -> upload.parts(parts))
                        .overrideConfiguration(timeoutFor(bytes))));
    }

    private CompletedPart uploadPart(String name, String id, int number, byte[] body) throws IOException {
        var response = call(
                "write",
                name,
                () -> client.uploadPart(
                        request -> request.bucket(bucket)
                                .key(prefix + name)
                                .uploadId(id)
                                .partNumber(number)
                                .contentMD5(md5(body))
                                .overrideConfiguration(timeoutFor(body.length)),
                        RequestBody.fromBytes(body)));
        return CompletedPart.builder().partNumber(number).eTag(response.eTag()).build();
    }

    /** Aborts the incomplete multipart uploads whose names have this start and match. A refusal is only logged. */
    void abortUploads(String start, Predicate<String> names) throws IOException {
        call("abort the uploads to", start, () -> {
            try {
                Listing.<MultipartUpload, UploadMarker>forEach(after -> listUploads(start, after), upload -> {
                    var key = upload.key();
                    if (!key.startsWith(prefix) || !names.test(key.substring(prefix.length()))) return;
                    client.abortMultipartUpload(
                            request -> request.bucket(bucket).key(key).uploadId(upload.uploadId()));
                });
            } catch (S3Exception e) {
                if (e.statusCode() >= 500 && e.statusCode() != 501) throw e;
                // rclone responds with 404 until the bucket has had an upload.
                if (e.statusCode() != 404) log.accept("cannot abort incomplete uploads to " + this + ": " + reason(e));
            }
            return start;
        });
    }

    /** Deletes an object if it exists. */
    void delete(String name) throws IOException {
        call(
                "delete",
                name,
                () -> client.deleteObject(request -> request.bucket(bucket).key(prefix + name)));
    }

    @SuppressWarnings("deprecation") // S3 prescribes MD5
    private static String md5(byte[] body) {
        return Base64.getEncoder().encodeToString(Hashing.md5().hashBytes(body).asBytes());
    }

    private AwsRequestOverrideConfiguration timeoutFor(long bytes) {
        return AwsRequestOverrideConfiguration.builder()
                .apiCallAttemptTimeout(timeout.plusSeconds(bytes / MIN_BYTES_PER_SECOND))
                .build();
    }

    private <T> T call(String verb, String name, Supplier<T> request) throws IOException {
        try {
            return request.get();
        } catch (RuntimeException e) { // credential providers throw more than SdkException
            throw new IOException("cannot " + verb + " s3://" + bucket + "/" + prefix + name + ": " + reason(e), e);
        }
    }

    private static String reason(RuntimeException failure) {
        if (!(failure instanceof AwsServiceException response) || response.awsErrorDetails() == null) {
            var text = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
            if (failure.getCause() instanceof URISyntaxException
                    || text.contains("URI scheme of endpointOverride")
                    || text.contains("Protocol must be")) {
                return "the endpoint must be a URL such as https://HOST:PORT; check AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL and the profile";
            }
            return text.startsWith("Unable to load credentials")
                    ? "no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a profile or a role\n"
                            + text
                    : text;
        }
        var code = Objects.requireNonNullElse(response.awsErrorDetails().errorCode(), "HTTP " + response.statusCode());
        var text =
                switch (code) {
                    case "NoSuchBucket" -> "the bucket does not exist";
                    case "InvalidAccessKeyId", "SignatureDoesNotMatch" -> "the credentials are not valid";
                    case "AccessDenied" -> "the credentials do not permit this";
                    case "PermanentRedirect" -> "the bucket is in another region; set AWS_REGION";
                    default ->
                        Objects.requireNonNullElse(response.awsErrorDetails().errorMessage(), "the request failed");
                };
        return text + " (" + code + ")";
    }

    @Override
    public void close() {
        client.close();
    }

    @Override
    public String toString() {
        var url = "s3://" + bucket + "/" + prefix;
        return url.substring(0, url.length() - 1);
    }
}
