#!/bin/sh
# Creates the AOT caches for a container image: train-image.sh IMAGE DIRECTORY. It copies them to DIRECTORY, which stands for /opt/actd.
#
# A JVM accepts only a cache that the same build of the JVM has created from jars with the same sizes and times. This script therefore
# unpacks the image, and runs actd-warm in it. It uses Linux namespaces, and needs neither root nor a container engine.
set -eu
image=$1 out=$2
[ -e "$image" ] || exit 0 # -Djib.skip
if [ -z "${ACTD_IN_NAMESPACE-}" ]; then
    if unshare --map-root-user --mount mount --rbind /dev /dev; then
        ACTD_IN_NAMESPACE=1 exec unshare --map-root-user sh "$0" "$@"
    fi
    echo "WARNING: the images get no AOT caches. To create them, build on Linux with user namespaces; see docs/operations/deploy.md." >&2
    exit
fi

work=$(mktemp -d "$image.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP
root=$work/root
mkdir "$root"
export TAR_OPTIONS='--no-same-owner --warning=no-unknown-keyword'
tar -C "$work" -xf "$image"
for layer in $(grep -o '[0-9a-f]*\.tar\.gz' "$work/manifest.json"); do
    tar -C "$root" --anchored --exclude='dev/*' --exclude='./dev/*' -xf "$work/$layer"
done
mkdir -p "$root/dev" "$root/proc" "$root/tmp"
rm -f "$root/etc/hosts"
echo "127.0.0.1 localhost $(uname -n)" >"$root/etc/hosts"
java_home=$(sed -n 's/.*"JAVA_HOME=\([^"]*\)".*/\1/p' "$work/config.json")

# The mounts exist only in this inner namespace, so the removal of the files cannot reach the host's /dev.
unshare --mount sh -ec '
    mount --rbind /dev "$1/dev"
    mount --rbind /proc "$1/proc"
    exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin JAVA_HOME="$2" chroot "$1" /opt/actd/bin/actd-warm' sh "$root" "$java_home"

# actd-warm tolerates a failure, but a release must not.
cd "$root/opt/actd"
if [ -e lib/actd/training.log ]; then
    cat lib/actd/training.log >&2
    exit 1
fi
cp --parents lib/actd/actd.??? lib/tools/actdctl.??? lib/tools/actdutl.??? lib/actd/aot-inputs lib/tools/aot-inputs "$out"
