#!/bin/sh
# Packs the release; mvn -Prelease package runs it as archive.sh VERSION. Creates deploy/target/actd-VERSION.tar.gz and SHA256SUMS.
set -eu
version=$1
cd "$(dirname -- "$0")/.."
out=deploy/target name=actd-$version
top=$out/$name
rm -rf "$top"
mkdir -p "$top/bin" "$top/lib/actd" "$top/lib/tools/lib" "$top/lib/scripts" \
    "$top/share/man/man1" "$top/share/completion"

cp bin/actd bin/actdctl bin/actdutl deploy/actd-warm "$top/bin/"
cp -r node/target/actd/lib node/target/actd/native "$top/lib/actd/"
for jar in cli/target/tools/lib/*.jar; do
    same=$top/lib/actd/lib/${jar##*/}
    if cmp -s "$jar" "$same"; then ln "$same" "$top/lib/tools/lib/"; else cp "$jar" "$top/lib/tools/lib/"; fi
done
cp node/src/main/scripts/find-jdk.sh cli/src/main/scripts/tool.sh "$top/lib/scripts/"
cp node/src/main/scripts/train.sh "$top/lib/scripts/train-actd.sh"
cp cli/src/main/scripts/train.sh "$top/lib/scripts/train-tools.sh"
sh deploy/copy-documentation.sh "$top"
# Maven does not know that htm's jar contains Preact, and the jar does not say which version.
preact='{"type":"library","bom-ref":"pkg:npm/preact","name":"preact","purl":"pkg:npm/preact","description":"Bundled in org.mvnpm:htm","licenses":[{"license":{"id":"MIT"}}]}'
grep -q pkg:npm/preact "$out/bom.json" || sed -i "s|^  \"components\" : \\[|&$preact,|" "$out/bom.json"
grep -q pkg:npm/preact "$out/bom.json"
cp "$out/bom.json" "$top/"

for tool in actdctl actdutl; do
    "$top/bin/$tool" man >"$top/share/man/man1/$tool.1"
    for shell in bash zsh fish; do "$top/bin/$tool" completion $shell >"$top/share/completion/$tool.$shell"; done
done
{
    printf '.TH ACTD 1\n.SH NAME\nactd \\- a strongly consistent key\\-value store\n.SH SYNOPSIS\n.nf\n'
    "$top/bin/actd" --help 2>&1 | sed "s/\\\\/\\\\e/g; s/-/\\\\-/g; s/^[.']/\\\\\&&/"
} >"$top/share/man/man1/actd.1"

tar -C "$out" --sort=name --owner=0 --group=0 --numeric-owner --mode=a+rX,go-w -czf "$out/$name.tar.gz" "$name"
rm -rf "$top"
cd "$out"
sha256sum "$name.tar.gz" bom.json >SHA256SUMS
