package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.swagger.v3.oas.models.OpenAPI;
import io.swagger.v3.parser.OpenAPIV3Parser;
import io.swagger.v3.parser.core.models.ParseOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The OpenAPI document, read by a library that checks the format. */
class OpenApiTest {
    @Test
    void document_isValidAndDescribesPut(@TempDir Path dir) throws Exception {
        try (var server = TestServer.start(dir);
                var client = HttpClient.newHttpClient()) {
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/openapi.json"));
            var text = client.send(request.build(), HttpResponse.BodyHandlers.ofString())
                    .body();
            var parsed = new OpenAPIV3Parser().readContents(text, null, new ParseOptions());
            assertEquals(List.of(), parsed.getMessages());
            OpenAPI api = parsed.getOpenAPI();
            var put = api.getPaths().get("/v3/kv/put").getPost();
            var body = put.getRequestBody().getContent().get("application/json").getSchema();
            assertEquals("#/components/schemas/etcdserverpb.PutRequest", body.get$ref());
            var fields = api.getComponents()
                    .getSchemas()
                    .get("etcdserverpb.PutRequest")
                    .getProperties();
            assertTrue(fields.containsKey("ignore_lease"), fields.toString());
        }
    }
}
