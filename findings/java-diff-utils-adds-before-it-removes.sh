#!/bin/sh
# java-diff-utils 4.16: with MyersDiffWithLinearSpace, a changed line is an INSERT and then a DELETE instead of one CHANGE, so the unified
# diff has the new line above the old one. One would expect the result of the default algorithm, with less memory.
# Exit code 1 if that has changed. Needs a JDK 17 or newer as `java`, and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy -Dartifact=io.github.java-diff-utils:java-diff-utils:4.16 -DoutputDirectory=.
cat >Order.java <<'JAVA'
import com.github.difflib.*;
import com.github.difflib.algorithm.myers.MyersDiffWithLinearSpace;
import java.util.List;

class Order {
    public static void main(String[] args) {
        List<String> before = List.of("a", "old", "z"), after = List.of("a", "new", "z");
        for (var patch : List.of(DiffUtils.diff(before, after), DiffUtils.diff(before, after, new MyersDiffWithLinearSpace<String>())))
            System.out.println(patch.getDeltas().stream().map(delta -> delta.getType()).toList() + " "
                    + UnifiedDiffUtils.generateUnifiedDiff("", "", before, patch, 1).subList(4, 6));
    }
}
JAVA
java -cp java-diff-utils-4.16.jar Order.java | tee seen
printf '%s\n' '[CHANGE] [-old, +new]' '[INSERT, DELETE] [+new, -old]' | cmp - seen
