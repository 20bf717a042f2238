import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Gives a CycloneDX bill of materials the hashes of the jars that a release ships. Maven knows only the published jars,
 * from some of which release.xml removes native libraries.
 *
 * <p>Usage: {@code java BillOfMaterials.java MAVEN_BOM OUTPUT DIRECTORY...}. It fails if the directories have a jar
 * that is not listed.
 */
final class BillOfMaterials {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Pattern CLASSIFIER = Pattern.compile("[?&]classifier=([^&]+)");

    /** A shipped jar, and the name of the directory that has it. */
    private record Jar(String directory, Path file) {}

    static void main(String[] args) throws IOException, NoSuchAlgorithmException {
        var bom = (ObjectNode) JSON.readTree(Path.of(args[0]).toFile());
        var unlisted = jarsByName(List.of(args).subList(2, args.length));
        for (var component : bom.get("components")) {
            var jars = unlisted.remove(fileName(component));
            setHashes((ObjectNode) component, jars == null ? List.of() : jars);
        }
        if (!unlisted.isEmpty()) throw new IOException("the bill of materials lacks " + unlisted.keySet());
        // Different documents must not share a serial number, and the build must stay reproducible.
        bom.put("serialNumber", "urn:uuid:" + UUID.nameUUIDFromBytes(JSON.writeValueAsBytes(bom)));
        JSON.writerWithDefaultPrettyPrinter().writeValue(Path.of(args[1]).toFile(), bom);
    }

    private static Map<String, List<Jar>> jarsByName(List<String> directories) throws IOException {
        var jars = new TreeMap<String, List<Jar>>();
        for (var name : directories) {
            var directory = Path.of(name);
            try (var files = Files.walk(directory)) {
                files.filter(file -> file.toString().endsWith(".jar"))
                        .forEach(file -> jars.computeIfAbsent(file.getFileName().toString(), _ -> new ArrayList<>())
                                .add(new Jar(directory.getFileName().toString(), file)));
            }
        }
        return jars;
    }

    private static String fileName(JsonNode component) {
        var classifier = CLASSIFIER.matcher(component.path("purl").asText());
        return component.path("name").asText() + "-" + component.path("version").asText()
                + (classifier.find() ? "-" + classifier.group(1) : "") + ".jar";
    }

    /**
     * Leaves the hashes of a jar that is shipped as published. Otherwise they move to the component's ancestor, and the
     * component gets those of the shipped jar, if there is one. A jar that differs by platform becomes a nested
     * component for each.
     */
    private static void setHashes(ObjectNode component, List<Jar> jars) throws IOException, NoSuchAlgorithmException {
        var published = component.remove("hashes");
        if (published == null) {
            if (jars.isEmpty()) return;
            throw new IOException("Maven has given no hashes for " + fileName(component));
        }
        var shipped = new LinkedHashMap<String, ArrayNode>();
        for (var jar : jars) shipped.put(jar.directory(), hashes(jar.file(), published));
        var distinct = Set.copyOf(shipped.values());
        if (distinct.size() == 1) {
            component.set("hashes", distinct.iterator().next());
        } else {
            shipped.forEach((platform, hashes) -> component
                    .withArrayProperty("components")
                    .addObject()
                    .put("type", "file")
                    .put("name", platform + "/" + fileName(component))
                    .set("hashes", hashes));
        }
        if (!published.equals(component.get("hashes"))) addAncestor(component, published, !jars.isEmpty());
    }

    private static void addAncestor(ObjectNode component, JsonNode published, boolean isShipped) {
        var ancestor = component.deepCopy().retain("type", "group", "name", "version", "purl");
        ancestor.set("hashes", published);
        var pedigree = component.putObject("pedigree");
        pedigree.putArray("ancestors").add(ancestor);
        pedigree.put(
                "notes",
                isShipped
                        ? "The jar is repacked with fewer native libraries."
                        : "The jar is not shipped. It is for another platform, or only its native library is used.");
    }

    /** Returns the hashes of a file, with the algorithms of the given ones. */
    private static ArrayNode hashes(Path file, JsonNode published) throws IOException, NoSuchAlgorithmException {
        var bytes = Files.readAllBytes(file);
        var hashes = JSON.createArrayNode();
        for (var hash : published) {
            var algorithm = hash.get("alg").asText();
            var digest = MessageDigest.getInstance(algorithm).digest(bytes);
            hashes.addObject().put("alg", algorithm).put("content", HexFormat.of().formatHex(digest));
        }
        return hashes;
    }
}
