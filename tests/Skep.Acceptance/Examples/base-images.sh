#!/usr/bin/env bash
# base-images.sh debian|postgres|catalog/PACKAGE SOCKET...: imports a stand-in for a base image of the shop or of a package into these
# engines. It is made of this machine's Debian files, and has the name that they ask for.
set -euo pipefail
repository=$(dirname "$0")/../../..
shop=$repository/examples/shop
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT

# Reads paths, and copies those that are files, with the libraries that they need.
copy() {
  local files
  files=$(while read -r path; do [ ! -f "$path" ] || echo "$path"; done)
  { echo "$files"; { grep -E '/s?bin/|\.so$' <<<"$files" | xargs ldd 2>/dev/null; } | grep -oP '/\S+(?= \(0x)' || true; } |
    sort -u | xargs -d '\n' cp --dereference --parents --preserve=timestamps --target-directory "$root"
}

script() { { echo '#!/bin/sh -e'; cat; } >"$root/bin/$1" && chmod +x "$root/bin/$1"; }

# It has the packages that the Dockerfile names and their Python dependencies, so a missing one is noticed. Its apt-get does nothing.
debian() {
  local dockerfile=${1:-$shop/app/Dockerfile} packages known=''
  packages=$(sed -z 's/\\\n//g' "$dockerfile" | grep -oP -- '--no-install-recommends \K[^&]*' | xargs -n 1 | sort -u)
  while [ "$packages" != "$known" ]; do
    known=$packages
    packages=$({ echo "$known"; dpkg-query -Wf '${Depends}\n${Pre-Depends}\n' $known | tr , '\n' | sed 's/^ *python3.*|.*//' |
      grep -oP '^ ?\K((lib)?python3[a-z0-9.-]*|postgresql-client-\d+)' || true; } | sort -u)
  done
  dpkg -L $packages | grep -E '^/usr/(s?bin|lib|share/postgresql|share/prometheus)/' | grep -vE 'bitcode|llvmjit|/man/|promtool|amtool' |
    sed -E "p; s#([^/]*)\.py\$#__pycache__/\1.$(/usr/bin/python3 -c 'import sys; print(sys.implementation.cache_tag)').pyc#" | copy
  script apt-get </dev/null
  name=$(sed -n 's/^FROM //p' "$dockerfile") settings=()
}

catalog() {
  debian "$repository/$1/image/Dockerfile"
  find /usr/lib/locale/C.utf8 /usr/share/zoneinfo/UTC /usr/bin/{cat,chmod,install} | copy
  install -d -m 1777 "$root/tmp"
  install -d "$root/usr/local/bin"
  script useradd <<'END'
for name; do :; done
echo "$name:x:$2:$2::/tmp:/bin/sh" >>/etc/passwd
echo "$name:x:$2:" >>/etc/group
END
}

# Like the official image, it creates the database on an empty volume, and requires the password from other containers.
postgres() {
  local home data=/var/lib/postgresql/data
  home=$(printf '%s\n' /usr/lib/postgresql/*/bin/postgres | sort -V | tail -n 1)
  home=${home%/bin/postgres}
  find "$home"/bin/{postgres,initdb,psql,pg_isready} "$home"/lib/{plpgsql,dict_snowball}.so "${home/lib/share}" /usr/share/zoneinfo/UTC | copy
  install -d -o 999 -g 999 -m 700 "$root$data" "$root/var/run/postgresql"
  script entrypoint <<'END'
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --no-sync --auth trust --encoding UTF8 --pwfile "$POSTGRES_PASSWORD_FILE"
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
fi
exec postgres -h '*'
END
  name=$(grep -oP 'image: \Kpostgres:.*' "$shop/compose.yaml")
  settings=("ENV PATH=/bin:$home/bin PGDATA=$data" 'USER postgres' "VOLUME $data" 'STOPSIGNAL SIGINT' 'CMD ["entrypoint"]')
}

umask 022
chmod 755 "$root"
mkdir "$root"/{bin,etc}
cp /bin/busybox "$root/bin/sh"
ln -s sh "$root/bin/rm"
printf '%s\n' root:x:0:0::/:/bin/sh postgres:x:999:999::/:/bin/sh nobody:x:65534:65534::/:/bin/sh >"$root/etc/passwd"
printf '%s\n' root:x:0: postgres:x:999: nogroup:x:65534: >"$root/etc/group"
case $1 in catalog/*) catalog "$1" ;; *) "$1" ;; esac
for socket in "${@:2}"; do
  tar -C "$root" -c . | docker --host "unix://$socket" import - "$name"
  printf '%s\n' "FROM $name" "${settings[@]}" | docker --host "unix://$socket" build --tag "$name" -
done
