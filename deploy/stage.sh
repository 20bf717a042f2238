#!/bin/sh
# Collects an installation for all platforms in deploy/target/stage, which release.xml then divides by platform.
set -eu
cd "$(dirname -- "$0")/.."
out=deploy/target
top=$out/stage
rm -rf "$top"
mkdir -p "$top/bin" "$top/lib/actd" "$top/lib/tools/lib" "$top/lib/scripts" \
    "$top/share/man/man1" "$top/share/completion"

cp bin/actd bin/actd-cluster bin/actdctl bin/actdutl deploy/actd-warm "$top/bin/"
cp -R node/target/actd/lib node/target/actd/native "$top/lib/actd/"
for jar in cli/target/tools/lib/*.jar; do
    name=${jar##*/}
    if cmp -s "$jar" "$top/lib/actd/lib/$name"; then
        echo "../../actd/lib/$name" >>"$top/lib/tools/shared-jars" # Jib would replace a link with a copy
    else
        cp "$jar" "$top/lib/tools/lib/"
    fi
done
rm -f "$top"/lib/tools/lib/error_prone_annotations-* # for compilers only; the bill of materials has the version of the server
cp node/src/main/scripts/find-jdk.sh node/src/main/scripts/lock.sh node/src/main/scripts/warm-later.sh cli/src/main/scripts/tool.sh \
    "$top/lib/scripts/"
cp node/src/main/scripts/train.sh "$top/lib/scripts/train-actd.sh"
cp cli/src/main/scripts/train.sh "$top/lib/scripts/train-tools.sh"
sh deploy/copy-documentation.sh "$top"
grep -q pkg:npm/preact "$out/bom.json"

for tool in actdctl actdutl; do
    "$top/bin/$tool" man >"$top/share/man/man1/$tool.1"
    for shell in bash zsh fish; do "$top/bin/$tool" completion $shell >"$top/share/completion/$tool.$shell"; done
done
{
    printf '.TH ACTD 1\n.SH NAME\nactd \\- a strongly consistent key\\-value store\n.SH SYNOPSIS\n.nf\n'
    "$top/bin/actd" --help-all | sed "s/\\\\/\\\\e/g; s/-/\\\\-/g; s/^[.']/\\\\\&&/"
} >"$top/share/man/man1/actd.1"
