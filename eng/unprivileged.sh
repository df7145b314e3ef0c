#!/usr/bin/env bash
# eng/unprivileged.sh RESULT COMMAND...: as root, runs a command in this checkout as a newcomer would: without privileges, and with
# only the SDK, git and the basic commands of Linux on the PATH. Of the checkout, the command may write only the file RESULT.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
nobody=65534

if [ "$1" != --in-namespace ]; then
  home=$(mktemp -d /tmp/skep-user.XXXXXX)
  trap 'rm -rf "$home"' EXIT
  mkdir "$home/bin"
  ln -sft "$home/bin" $(type -P bash sh dotnet git grep sed awk find xargs tar gzip) $(dpkg -L coreutils | grep '/bin/.')
  printf '[safe]\n\tdirectory = *\n' >"$home/.gitconfig"
  chown -R "$nobody:$nobody" "$home"
  chmod 755 "$home"
  install -o $nobody -m 644 /dev/null "$1"
  unshare --mount "$0" --in-namespace "$home" "${@:2}"
  exit
fi

home=$2
shift 2
cd "$root"

# The checkout may be a private directory, or below one such as /root. In this mount namespace, an open one takes its place.
private='' directory=$root
while [ -n "$directory" ]; do
  [[ $(stat -c %A "$directory") == *[xt] ]] || private=$directory
  directory=${directory%/*}
done
if [ -n "$private" ]; then
  mount -t tmpfs -o mode=755 tmpfs "$private"
  (umask 022 && mkdir -p "$root")
  shopt -s dotglob
  for entry in *; do
    if [ -d "$entry" ]; then mkdir "$root/$entry"; else touch "$root/$entry"; fi
    mount --no-canonicalize --bind "$entry" "$root/$entry"
  done
  cd "$root"
fi

mapfile -t settings < <(env | grep -E '^(SKEP|DOTNET)_')
exec setpriv --reuid $nobody --regid $nobody --clear-groups env -i "${settings[@]}" HOME="$home" PATH="$home/bin" "$@"
