#!/usr/bin/env bash
# eng/in-system.sh SYSTEM COMMAND...: as root, runs a command of this checkout with the libraries and programs of the Debian system in the
# directory SYSTEM. The mounts end with the command.
set -euo pipefail
[ "$1" = --in-namespace ] || exec unshare --mount "$0" --in-namespace "$@"
system=$2 checkout=$(pwd -P)
mount --bind "$system" "$system"
for directory in /run /tmp; do mount -t tmpfs tmpfs "$system$directory"; done # first, because the checkout may be in /tmp
for directory in /proc /sys /dev "$DOTNET_ROOT" "$checkout"; do
  mount --mkdir --rbind "$directory" "$system$directory"
done
exec unshare --root="$system" --wd="$checkout" env -u TMPDIR "${@:3}"
