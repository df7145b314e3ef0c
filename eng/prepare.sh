# Sourced by ./run and ./test: installs the .NET SDK and system packages, and builds.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_SKIP_FIRST_TIME_EXPERIENCE=1
log="$root/artifacts/log" published="$root/bin"
mkdir -p "$log"

say() { printf '%s\n' "$*" >&2; }
die() { say "$*"; exit 1; }

# Runs a step of the build, and shows the end of its output only if it fails.
quietly() {
  local name=$1; shift
  tuned "$@" >"$log/$name.log" 2>&1 || failed_step "$name"
}

failed_step() {
  tail -n 40 "$log/$1.log" >&2
  die "The step '$1' failed; its output is in artifacts/log/$1.log"
}

# The compilers exit too soon to gain from profile-guided optimization, and use less CPU with few, blocking garbage collections.
tuned() { DOTNET_TieredPGO=0 DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=10000000 "$@"; } # hexadecimal: 256 MiB

# build PROJECT... -- FLAG...: builds the projects and what they refer to in one run, and prints each as it is done.
build() {
  local list='' line started=$SECONDS
  while [ "$1" != -- ]; do list+="${list:+, }\"$1\""; shift; done
  shift
  echo "{ \"solution\": { \"path\": \"../Skep.slnx\", \"projects\": [ $list ] } }" >"$root/artifacts/build.slnf"
  say "Building."
  tuned dotnet build "$root/artifacts/build.slnf" -c Release -v m -tl:off -p:UseSharedCompilation=true \
    -p:ShouldUnsetParentConfigurationAndPlatform=false "$@" 2>&1 | tee "$log/build.log" |
    while IFS= read -r line; do
      [[ $line != *' -> '* ]] || printf '%5d s%s\n' $((SECONDS - started)) "${line%% -> *}" >&2
    done || failed_step build
}

has_sdk() { "$1" --list-sdks 2>/dev/null | grep -q '^10\.'; }

apt_install() {
  [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || return 1
  export DEBIAN_FRONTEND=noninteractive
  { apt-get update -q && apt-get install -yq --no-install-recommends "$@"; } >>"$log/apt.log" 2>&1
}

# The SDK on the PATH, else the one in .dotnet, else one installed now.
need_dotnet() {
  if command -v dotnet >/dev/null && has_sdk dotnet; then return; fi
  export DOTNET_ROOT="$root/.dotnet" PATH="$root/.dotnet:$PATH"
  if [ -x "$root/.dotnet/dotnet" ] && has_sdk "$root/.dotnet/dotnet"; then return; fi
  say "No .NET 10 SDK here; installing one."
  if apt_install dotnet-sdk-10.0; then unset DOTNET_ROOT; return; fi
  if curl -fsSL -m 30 https://dot.net/v1/dotnet-install.sh -o "$log/dotnet-install.sh" &&
    bash "$log/dotnet-install.sh" --channel 10.0 --install-dir "$root/.dotnet" >"$log/dotnet-install.log" 2>&1; then return; fi
  die "The .NET 10 SDK could not be installed: install it from https://dotnet.microsoft.com/download/dotnet/10.0 and run this again."
}

# Debian packages by the command or file that each brings: need_packages docker.io:/usr/sbin/dockerd clang:clang ...
need_packages() {
  local missing=() pair
  for pair in "$@"; do
    command -v "${pair#*:}" >/dev/null || [ -e "${pair#*:}" ] || missing+=("${pair%%:*}")
  done
  [ ${#missing[@]} = 0 ] && return
  say "Installing ${missing[*]}."
  apt_install "${missing[@]}" || say "Could not install ${missing[*]} (root and apt-get are needed); the tests that need them are skipped."
}

# One compiler for all projects instead of one each takes a third of the time; it is not left running.
end_compiler() { dotnet build-server shutdown --vbcscompiler >/dev/null 2>&1 || true; }

# Builds the binaries into artifacts/bin without ahead-of-time compilation, which takes minutes. They need the .NET runtime.
build_binaries() {
  build src/swarmd/swarmd.csproj src/swarmctl/swarmctl.csproj -- -p:RunAnalyzers=false -p:PublishAot=false -p:OutDir="$root/artifacts/bin/"
  touch "$root/artifacts/bin/swarmctl"
  end_compiler
}

# publish FLAG...: publishes the production binaries to $published, compiled ahead of time.
publish() {
  need_packages clang:clang zlib1g-dev:/usr/include/zlib.h
  local flags=()
  if ! command -v clang >/dev/null && ! command -v gcc >/dev/null; then
    flags=(-p:PublishAot=false)
    say "No C linker (clang or gcc) found: without ahead-of-time compilation, the binaries start slower, use more memory and need the .NET runtime."
  fi
  mkdir -p "$published"
  flags+=(-p:RunAnalyzers=false "$@")

  # The native compiler keeps little more than one core busy, so two run at once. What they share is built first.
  build src/swarmd/swarmd.csproj src/swarmctl/swarmctl.csproj -- "${flags[@]}"
  publish_built swarmctl "${flags[@]}" &
  local client=$!
  publish_built swarmd "${flags[@]}"
  publish_built Skep.Supervisor "${flags[@]}"
  wait "$client" || exit 1
  end_compiler
}

publish_built() {
  say "Publishing $1."
  quietly "publish-$1" dotnet publish "$root/src/$1" -c Release -o "$published" -v q --no-restore -p:BuildProjectReferences=false \
    -p:UseSharedCompilation=true "${@:2}"
}

# cross_publish amd64|arm64: publishes the production binaries for the other architecture.
cross_publish() {
  local triple=x86_64-linux-gnu
  [ "$1" = amd64 ] || triple=aarch64-linux-gnu
  local packages=(clang:clang "gcc-${triple/_/-}:$triple-gcc" "libc6-dev-$1-cross:/usr/$triple/lib/libc.so")
  need_packages "${packages[@]}"
  command -v "$triple-gcc" >/dev/null || die "Cross-building needs these Debian packages: ${packages[*]%%:*}"
  publish "-p:CrossRuntime=linux-${1/amd/x}" "-p:ObjCopyName=$triple-objcopy"
}
