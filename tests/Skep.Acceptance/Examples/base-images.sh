#!/usr/bin/env bash
# base-images.sh debian|postgres SOCKET...: imports a stand-in for one of the shop's base images into these engines.
# It is made of this machine's Debian files, and has the name that the shop asks for.
set -euo pipefail
shop=$(dirname "$0")/../../../examples/shop
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT

# Reads paths, and copies those that are files, with the libraries that they need.
copy() {
  local files
  files=$(while read -r path; do [ ! -f "$path" ] || echo "$path"; done)
  { echo "$files"; { grep -E '/bin/|\.so$' <<<"$files" | xargs ldd 2>/dev/null || true; } | grep -oP '/\S+(?= \(0x)'; } |
    sort -u | xargs -d '\n' cp --dereference --parents --preserve=timestamps --target-directory "$root"
}

script() { { echo '#!/bin/sh -e'; cat; } >"$root/bin/$1" && chmod +x "$root/bin/$1"; }

# It has the packages that the Dockerfile names and their Python dependencies, so a missing one is noticed. Its apt-get does nothing.
debian() {
  local packages known=''
  packages=$(grep -oE '\b(curl|python3-[a-z0-9-]+)' "$shop/app/Dockerfile")
  while [ "$packages" != "$known" ]; do
    known=$packages
    packages=$(dpkg-query -Wf '${Package}\n${Depends}\n${Pre-Depends}\n' $known | tr , '\n' | sed 's/.*| python3 .*//' |
      grep -oP '^ ?\K(curl|(lib)?python3[a-z0-9.-]*)' | sort -u)
  done
  dpkg -L $packages | grep -E '^/usr/(bin|lib)/' |
    sed -E "p; s#([^/]*)\.py\$#__pycache__/\1.$(/usr/bin/python3 -c 'import sys; print(sys.implementation.cache_tag)').pyc#" | copy
  script apt-get </dev/null
  name=$(sed -n 's/^FROM //p' "$shop/app/Dockerfile") settings=()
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
"$1"
for socket in "${@:2}"; do
  tar -C "$root" -c . | docker --host "unix://$socket" import - "$name"
  printf '%s\n' "FROM $name" "${settings[@]}" | docker --host "unix://$socket" build --tag "$name" -
done
