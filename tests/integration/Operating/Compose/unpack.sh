#!/usr/bin/env bash
# Builds deploy/Containerfile with buildah, and unpacks the image into the folder $1, as run.py needs it.
set -euo pipefail
root=$(realpath -m "$1") store=$(mktemp -d)
trap 'rm -rf "$store"' EXIT
buildah() { command buildah --root "$store/root" --runroot "$store/run" --storage-driver vfs "$@"; }
cd "$(dirname "$0")/../../../.."
buildah build --quiet --isolation chroot -f deploy/Containerfile -t reference .
buildah inspect --type image reference >"$root.json"
cp -a "$(buildah mount "$(buildah from --pull-never reference)")" "$root"
