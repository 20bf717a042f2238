package io.actd.node.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/** Detects changes to files without reading them. Follows symbolic links, which mounted Kubernetes secrets use. */
record FileStamp(List<String> files) {
    /** Differs from the stamp of any file. */
    static final FileStamp OUTDATED = new FileStamp(List.of());

    static FileStamp of(List<Path> paths) {
        var stamps = new ArrayList<String>();
        for (var path : paths) {
            try {
                var file = Files.readAttributes(path, BasicFileAttributes.class);
                stamps.add(file.lastModifiedTime() + " " + file.size() + " " + file.fileKey());
            } catch (IOException e) {
                stamps.add("unreadable");
            }
        }
        return new FileStamp(stamps);
    }
}
