package io.actd.grpc.gateway;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import java.util.Map;

/** Generates an OpenAPI 3.0 document for the gateway's paths and messages from the protobuf descriptors. */
final class OpenApi {
    private static final String SCHEMAS = "#/components/schemas/";
    private static final String STATUS = "Status";

    private final ObjectNode schemas = JsonNodeFactory.instance.objectNode();

    private OpenApi() {}

    /**
     * Returns the OpenAPI document of these methods, as JSON.
     *
     * @param methods by path
     */
    static String of(String version, Map<String, MethodDescriptor> methods) {
        return new OpenApi().document(version, methods).toString();
    }

    private ObjectNode document(String version, Map<String, MethodDescriptor> methods) {
        var status = schemas.putObject(STATUS).put("type", "object").putObject("properties");
        status.putObject("code").put("type", "integer");
        status.putObject("message").put("type", "string");

        var document = JsonNodeFactory.instance.objectNode().put("openapi", "3.0.3");
        document.putObject("info")
                .put("title", "actd")
                .put("description", "The API of etcd v3 as JSON. Keys and values are base64.")
                .put("version", version);
        var paths = document.putObject("paths");
        methods.forEach((path, method) -> operation(paths.putObject(path).putObject("post"), path, method));
        var components = document.putObject("components");
        components.set("schemas", schemas);
        components
                .putObject("securitySchemes")
                .putObject("token")
                .put("type", "apiKey")
                .put("in", "header")
                .put("name", "Authorization")
                .put("description", "The token returned by /v3/auth/authenticate.");
        var security = document.putArray("security");
        security.addObject(); // no token, because auth can be off
        security.addObject().putArray("token");
        return document;
    }

    private void operation(ObjectNode operation, String path, MethodDescriptor method) {
        var name = path.substring("/v3/".length());
        operation.put("operationId", name.replace('/', '_').replace('-', '_'));
        operation.putArray("tags").add(method.getService().getName());
        var request = operation.putObject("requestBody");
        if (method.isClientStreaming()) request.put("description", "A sequence of JSON values.");
        reference(schemaOf(request), method.getInputType());

        var responses = operation.putObject("responses");
        var success = responses.putObject("200");
        if (method.isServerStreaming()) {
            success.put("description", "One line of JSON for each message.");
            var line = schemaOf(success).put("type", "object").putObject("properties");
            reference(line.putObject("result"), method.getOutputType());
            line.putObject("error").put("$ref", SCHEMAS + STATUS);
        } else {
            success.put("description", "A successful response.");
            reference(schemaOf(success), method.getOutputType());
        }
        var failure = responses.putObject("default").put("description", "An error with its gRPC status code.");
        schemaOf(failure).put("$ref", SCHEMAS + STATUS);
    }

    private static ObjectNode schemaOf(ObjectNode body) {
        return body.putObject("content").putObject("application/json").putObject("schema");
    }

    /** Makes the schema refer to the message, which is described on its first use. */
    private void reference(ObjectNode schema, Descriptor message) {
        schema.put("$ref", SCHEMAS + message.getFullName());
        if (schemas.has(message.getFullName())) return;
        var described = schemas.putObject(message.getFullName()).put("type", "object");
        for (var field : message.getFields()) {
            var property = described.withObjectProperty("properties").putObject(field.getName());
            value(field.isRepeated() ? property.put("type", "array").putObject("items") : property, field);
        }
    }

    /** Describes one value of a field in the schema, as {@link JsonWriter} writes it. */
    private void value(ObjectNode schema, FieldDescriptor field) {
        switch (field.getType()) {
            case MESSAGE -> reference(schema, field.getMessageType());
            case ENUM -> {
                var names = schema.put("type", "string").putArray("enum");
                field.getEnumType().getValues().forEach(value -> names.add(value.getName()));
            }
            case BYTES -> schema.put("type", "string").put("format", "byte");
            case INT64 -> schema.put("type", "string").put("format", "int64");
            case UINT64 -> schema.put("type", "string").put("format", "uint64");
            case INT32 -> schema.put("type", "integer").put("format", "int32");
            case UINT32 -> schema.put("type", "integer").put("format", "int64");
            case DOUBLE -> schema.put("type", "number").put("format", "double");
            case BOOL -> schema.put("type", "boolean");
            case STRING -> schema.put("type", "string");
            default -> throw new IllegalStateException(field.getFullName() + " has an unsupported field type");
        }
    }
}
