# Sourced by ./test: builds the latest release from its commit, for the tests of upgrades.

release_commit=82920c6e91a3249b4dc0efed89c5280d85200a56

# Starts the build in the background, unless the binaries are cached or $SKEP_EARLIER_BIN names others.
start_release_build() {
  release_build=
  [ -z "${SKEP_EARLIER_BIN:-}" ] || return 0
  # Outside the checkout, so that a clean one finds it too.
  local cache=${XDG_CACHE_HOME:-${HOME:-$root/artifacts}/.cache}/skep
  { mkdir -p "$cache" 2>/dev/null && [ -w "$cache" ]; } || cache=$root/artifacts
  export SKEP_EARLIER_BIN=$cache/release-$release_commit
  [ ! -d "$SKEP_EARLIER_BIN" ] || return 0
  git -C "$root" cat-file -e "$release_commit^{commit}" ||
    die "The tests of upgrades need the latest release, commit $release_commit, and this checkout lacks it." \
      "Fetch it with 'git fetch --unshallow', or set SKEP_EARLIER_BIN to a directory with that release's binaries."
  build_release "$SKEP_EARLIER_BIN" &
  release_build=$!
}

wait_for_release_build() { [ -z "$release_build" ] || wait "$release_build" || exit 1; }

# Runs in a subshell. The directory appears only when it is complete.
build_release() {
  local target=$1 project
  sources=$(mktemp -d "$target.XXXXXX")
  trap 'rm -rf "$sources"' EXIT
  git -C "$root" archive "$release_commit" | tar -x -C "$sources"
  # Without the web pages, as on a machine without npm: no test of upgrades opens them.
  : >"$sources/web/build/make.sh"
  for project in swarmd Skep.Supervisor swarmctl; do
    quietly "release-$project" dotnet publish "$sources/src/$project" -c Release -o "$sources/bin" -v q \
      -p:UseSharedCompilation=true -p:PublishAot=false -p:PublishReadyToRun=false -p:RunAnalyzers=false
  done
  # Another run may have been faster.
  [ -d "$target" ] || mv -T "$sources/bin" "$target"
}
