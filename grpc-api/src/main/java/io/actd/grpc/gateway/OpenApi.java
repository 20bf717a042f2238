package io.actd.grpc.gateway;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;

/** Generates an OpenAPI 3.0 document for the gateway's paths and messages from the protobuf descriptors. */
final class OpenApi {
    private static final String SCHEMAS = "#/components/schemas/";
    private static final String STATUS = "Status";

    private final JsonGenerator out;
    private final Map<String, Descriptor> messages = new LinkedHashMap<>();

    private OpenApi(JsonGenerator out) {
        this.out = out;
    }

    /** @param methods by path */
    static byte[] of(String version, Map<String, MethodDescriptor> methods) {
        return JsonWriter.toBytes(1 << 16, out -> new OpenApi(out).document(version, methods));
    }

    private interface Content {
        void write() throws IOException;
    }

    private void object(String name, Content content) throws IOException {
        out.writeObjectFieldStart(name);
        content.write();
        out.writeEndObject();
    }

    private void document(String version, Map<String, MethodDescriptor> methods) throws IOException {
        out.writeStartObject();
        out.writeStringField("openapi", "3.0.3");
        object("info", () -> {
            out.writeStringField("title", "actd");
            out.writeStringField("description", "The API of etcd v3 as JSON. Keys and values are base64.");
            out.writeStringField("version", version);
        });
        object("paths", () -> {
            for (var path : methods.entrySet()) path(path.getKey(), path.getValue());
        });
        object("components", () -> {
            object("schemas", this::schemas);
            object(
                    "securitySchemes",
                    () -> object("token", () -> {
                        out.writeStringField("type", "apiKey");
                        out.writeStringField("in", "header");
                        out.writeStringField("name", "Authorization");
                        out.writeStringField("description", "The token returned by /v3/auth/authenticate.");
                    }));
        });
        out.writeArrayFieldStart("security"); // with or without a token, because auth can be off
        out.writeStartObject();
        out.writeEndObject();
        out.writeStartObject();
        out.writeArrayFieldStart("token");
        out.writeEndArray();
        out.writeEndObject();
        out.writeEndArray();
        out.writeEndObject();
    }

    private void path(String path, MethodDescriptor method) throws IOException {
        object(
                path,
                () -> object("post", () -> {
                    out.writeStringField(
                            "operationId",
                            path.substring("/v3/".length()).replace('/', '_').replace('-', '_'));
                    out.writeArrayFieldStart("tags");
                    out.writeString(method.getService().getName());
                    out.writeEndArray();
                    object("requestBody", () -> {
                        if (method.isClientStreaming())
                            out.writeStringField("description", "A sequence of JSON values.");
                        json(() -> reference(method.getInputType()));
                    });
                    object("responses", () -> {
                        object("200", () -> writeResponse(method));
                        object("default", () -> {
                            out.writeStringField("description", "An error with its gRPC status code.");
                            json(() -> out.writeStringField("$ref", SCHEMAS + STATUS));
                        });
                    });
                }));
    }

    private void writeResponse(MethodDescriptor method) throws IOException {
        if (!method.isServerStreaming()) {
            out.writeStringField("description", "A successful response.");
            json(() -> reference(method.getOutputType()));
            return;
        }
        out.writeStringField("description", "One line of JSON for each message.");
        json(() -> {
            out.writeStringField("type", "object");
            object("properties", () -> {
                object("result", () -> reference(method.getOutputType()));
                object("error", () -> out.writeStringField("$ref", SCHEMAS + STATUS));
            });
        });
    }

    private void json(Content schema) throws IOException {
        object("content", () -> object("application/json", () -> object("schema", schema)));
    }

    /** Writes a reference to the message, which is described later. */
    private void reference(Descriptor message) throws IOException {
        messages.put(message.getFullName(), message);
        out.writeStringField("$ref", SCHEMAS + message.getFullName());
    }

    private void schemas() throws IOException {
        object(STATUS, () -> {
            out.writeStringField("type", "object");
            object("properties", () -> {
                object("code", () -> out.writeStringField("type", "integer"));
                object("message", () -> out.writeStringField("type", "string"));
            });
        });
        // Describing a message may add further messages.
        for (int described = 0; described < messages.size(); described++) {
            var message = messages.values().stream().skip(described).findFirst().orElseThrow();
            object(message.getFullName(), () -> {
                out.writeStringField("type", "object");
                if (message.getFields().isEmpty()) return;
                object("properties", () -> {
                    for (var field : message.getFields()) object(field.getName(), () -> field(field));
                });
            });
        }
    }

    private void field(FieldDescriptor field) throws IOException {
        if (!field.isRepeated()) {
            value(field);
            return;
        }
        out.writeStringField("type", "array");
        object("items", () -> value(field));
    }

    /** As {@link JsonWriter} writes it. */
    private void value(FieldDescriptor field) throws IOException {
        switch (field.getType()) {
            case MESSAGE -> reference(field.getMessageType());
            case ENUM -> names(field.getEnumType());
            case BYTES -> type("string", "byte");
            case INT64 -> type("string", "int64");
            case UINT64 -> type("string", "uint64");
            case UINT32 -> type("integer", "int64");
            case DOUBLE -> type("number", "double");
            case BOOL -> out.writeStringField("type", "boolean");
            case STRING -> out.writeStringField("type", "string");
            default -> throw new IllegalStateException(field.getFullName() + " has an unsupported field type");
        }
    }

    private void type(String type, String format) throws IOException {
        out.writeStringField("type", type);
        out.writeStringField("format", format);
    }

    private void names(EnumDescriptor type) throws IOException {
        out.writeStringField("type", "string");
        out.writeArrayFieldStart("enum");
        for (var value : type.getValues()) out.writeString(value.getName());
        out.writeEndArray();
    }
}
