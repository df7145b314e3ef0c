# Sourced by ./test: installs what tests need besides the SDK. Debian's packages go into the system, and the rest into a cache.

# Outside the checkout, so that a clean one finds it too. tests/Skep.TestEngine/ProgramCache.cs has the same rule.
cache=${XDG_CACHE_HOME:-${HOME:-$root/artifacts}/.cache}/skep
engine_suites=(sid trixie)

rows_of() { grep -v '^#' "$root/tests/$1"; }

debian_mirror() { apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p; }

# packages_of PROJECT... prints PACKAGE:FILE for each row of tests/packages.txt that these tests need.
packages_of() {
  rows_of packages.txt | awk -v projects=" $* " '
    BEGIN { gsub(/Skep\.|\.Tests/, "", projects) }
    { for (i = 3; i <= NF; i++) if (index(projects, " " $i " ")) { print $1 ":" $2; break } }'
}

# install_for PROJECT...: each step says what it installs before it begins, and is skipped if that is there.
install_for() {
  local packages
  packages=$(packages_of "$@")
  need_packages $packages
  [[ $packages != *docker.io:* ]] || need_engine
  if [[ " $* " == *" Skep.Acceptance "* ]]; then
    need_node_clients
    need_conda_packages
    need_releases
  fi
}

# A current Docker Engine, beside the distribution's. Remove $cache/docker to get a newer one.
need_engine() {
  local suite
  [ ! -d "$cache/docker" ] || return 0
  for suite in "${engine_suites[@]}"; do
    say "Downloading the Docker Engine of Debian $suite into $cache/docker."
    download_engine "$suite" >>"$log/engine.log" 2>&1 && return
    say "It cannot be downloaded or does not run on this machine; see artifacts/log/engine.log."
  done
}

# Unpacks the packages without installing them. The engine uses the distribution's runc and docker-init.
download_engine() (
  local suite=$1 work program
  mkdir -p "$cache" && work=$(mktemp -d "$cache/docker.XXXXXX") && cd "$work" || return
  trap 'rm -rf "$work"' EXIT
  mkdir -p lists/partial none docker/{daemon,client}
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $(debian_mirror) $suite main" >list
  local apt=(
    apt-get -q -o "Dir::Etc::sourcelist=$work/list" -o "Dir::Etc::sourceparts=$work/none" -o "Dir::State::lists=$work/lists"
    -o Dir::State::status=/dev/null -o "Dir::Cache=$work"
  )
  "${apt[@]}" update && "${apt[@]}" download docker.io docker-cli docker-buildx containerd || return
  printf '%s\n' ./*.deb | xargs -I PACKAGE dpkg -x PACKAGE files || return
  mv files/usr/sbin/{dockerd,docker-proxy} files/usr/bin/{containerd,containerd-shim-runc-v2} docker/daemon || return
  mv files/usr/bin/docker files/usr/libexec/docker/cli-plugins/docker-buildx docker/client || return

  # Fails if a program needs a newer C library than this machine has.
  for program in 'daemon/dockerd --version' 'daemon/docker-proxy --version' 'daemon/containerd --version' \
    'daemon/containerd-shim-runc-v2 -v' 'client/docker --version' 'client/docker-buildx version'; do
    docker/$program || return
  done
  echo "$suite" >docker/suite
  mv -T docker "$cache/docker"
)

version_of_engine() { "$1" --version | sed -E 's/^Docker version ([0-9.]+).*/\1/'; }

# One line for the summary.
describe_engines() {
  [ -d "$cache/docker" ] && [ -x /usr/sbin/dockerd ] || return 0
  local suite
  suite=$(<"$cache/docker/suite")
  [ "$suite" = "${engine_suites[0]}" ] || suite+=", because that of ${engine_suites[0]} could not be used"
  echo "Docker Engine $(version_of_engine "$cache/docker/daemon/dockerd") (Debian $suite) with both image stores," \
    "and $(version_of_engine /usr/sbin/dockerd) for a short set."
}

# The Node.js clients that the acceptance tests run against Skep.
need_node_clients() {
  local lock directory
  for lock in tests/Skep.Acceptance/*/clients/package-lock.json; do
    directory=$(dirname "$lock")
    [ ! "$directory/node_modules/.package-lock.json" -nt "$lock" ] || continue
    say "Installing the npm packages of $directory."
    npm ci --prefix "$directory" --no-audit --no-fund --loglevel=error >>"$log/npm-clients.log" 2>&1 ||
      say "Could not install them; see artifacts/log/npm-clients.log."
  done
}

# The programs that Debian lacks, or has only in old versions. A directory counts once it has the file "installed".
need_conda_packages() {
  local package version prefix
  while read -r package version _; do
    prefix=$cache/conda/$package-$version
    [ ! -e "$prefix/installed" ] || continue
    say "Installing $package $version from conda-forge into $prefix."
    { command -v micromamba && rm -rf "$prefix" &&
      micromamba create --yes --root-prefix "$cache/conda/micromamba" --prefix "$prefix" --override-channels --channel conda-forge \
        "$package=$version" && touch "$prefix/installed"; } >>"$log/conda.log" 2>&1 </dev/null ||
      say "Could not install it: that needs micromamba. See also artifacts/log/conda.log."
  done < <(rows_of conda-packages.txt)
}

need_releases() {
  local version commit
  while read -r version commit; do
    [ ! -e "$cache/release-$commit/libcoreclr.so" ] || continue
    rm -rf "$cache/release-$commit" # a build without its runtime
    git -C "$root" cat-file -e "$commit^{commit}" ||
      die "The tests of upgrades need release $version, and this checkout lacks its commit $commit. Run: git fetch --unshallow"
    say "Building release $version into $cache/release-$commit."
    build_release "$commit" </dev/null
  done < <(rows_of releases.txt)
}

# use_current_sdk SOURCES: releases up to 0.3.0 require the SDK of .NET 10. They keep their language version and runtime with this one.
use_current_sdk() {
  grep -q '"version": "10\.' "$1/global.json" || return 0
  rm "$1/global.json"
  echo 'has_sdk() { true; }' >>"$1/eng/prepare.sh"
  echo '-p:LangVersion=14 -p:TreatWarningsAsErrors=false' >"$1/Directory.Build.rsp"

  # Otherwise the runtime's patch would be the one that this SDK happens to know.
  cat >"$1/runtime.targets" <<'END'
<Project>
  <ItemGroup>
    <KnownFrameworkReference Update="@(KnownFrameworkReference)" LatestRuntimeFrameworkVersion="10.0.16" />
    <KnownRuntimePack Update="@(KnownRuntimePack)" LatestRuntimeFrameworkVersion="10.0.16" />
    <KnownILCompilerPack Update="@(KnownILCompilerPack)" ILCompilerPackVersion="10.0.16" />
  </ItemGroup>
</Project>
END
  sed -i 's|^</Project>|<Import Project="runtime.targets" />&|' "$1/Directory.Build.targets"
}

# The directory appears only when it is complete. It includes the release's own .NET runtime.
build_release() (
  local target=$cache/release-$1 project sources
  mkdir -p "$cache"
  sources=$(mktemp -d "$target.XXXXXX")
  trap 'rm -rf "$sources"' EXIT
  git -C "$root" archive "$1" | tar -x -C "$sources"
  use_current_sdk "$sources"
  # Without the web pages, as on a machine without Node.js: no test of upgrades opens them.
  : >"$sources/web/build/make.sh"
  # ReadyToRun: native compilation would take a quarter of an hour, and with neither, each start of a daemon takes seconds of CPU.
  for project in swarmd Skep.Supervisor swarmctl; do
    quietly "release-$project" dotnet publish "$sources/src/$project" -c Release -o "$sources/bin" -v q --self-contained \
      -p:UseSharedCompilation=true -p:PublishAot=false -p:PublishReadyToRun=true -p:TieredPGO=false -p:RunAnalyzers=false
  done
  # Another run may have been faster.
  [ -d "$target" ] || mv -T "$sources/bin" "$target"
)
