# Sourced by ./test: finds the projects that a change can affect. Paths are relative to the repository's root.

# The files that differ from the upstream branch, or from the last commit if there is none. $SKEP_BASE names another commit.
changed_files() {
  local base=${SKEP_BASE:-$(git merge-base HEAD '@{upstream}' 2>/dev/null || echo HEAD)}
  git diff --name-only --no-renames "$base" --
  git ls-files --others --exclude-standard
}

# The directories that a project is built from: its own, and those of the projects and files that it includes.
inputs_of() {
  local directory=${1%/*}
  echo "$directory"
  sed -nE 's/.* (Include|Project)="(\.\.[^"]*)\/[^/"]*".*/\2/p' "$1" | (cd "$directory" && xargs -r realpath -m --relative-to="$OLDPWD")
  ! grep -q '<NeedsSupervisor>' "$1" || echo src/Skep.Supervisor
  # Tests of clusters run the binaries, and the acceptance tests also the packaging scripts and the examples.
  [ "$directory" != tests/Skep.Acceptance ] || printf '%s\n' packaging examples
  [ "$directory" != tests/Skep.TestCluster ] || printf '%s\n' src/swarmd src/swarmctl
}

# Reads changed files, one per line, and prints the directories of tests/Skep.Acceptance that they can affect, or "all".
affected_areas() {
  local path areas=()
  while IFS= read -r path; do
    areas+=($(areas_of "$path"))
    [[ " ${areas[*]} " != *" all "* ]] || { echo all; return; }
  done
  [ ${#areas[@]} = 0 ] || printf '%s\n' "${areas[@]}" | sort -u
}

areas_of() {
  local path=$1 prefix areas
  while read -r prefix areas; do
    [[ $path != "$prefix"* ]] || { echo "$areas"; return; }
  done < <(grep -v '^#' tests/acceptance-areas.txt)
  case $path in
    tests/Skep.Acceptance/Vm/*) ;; # only --vm runs them
    tests/Skep.Acceptance/*/*)
      # Its own directory, and those that use its classes.
      areas=$(cut -d / -f 3 <<<"$path")
      git grep --untracked -lE "\b(using Skep\.Acceptance\.$areas|$areas\.[A-Z]\w*)\b" -- 'tests/Skep.Acceptance/*/*.cs' | cut -d / -f 3 || true
      echo "$areas"
      ;;
    *.md) git grep --untracked -lF "${path##*/}" -- 'tests/Skep.Acceptance/*/*.cs' | cut -d / -f 3 || true ;;
    tests/*.Tests/*) ;;
    *) echo all ;;
  esac
}

# Reads changed files, one per line, and prints the affected project files.
affected_projects() {
  local -A inputs=() affected=()
  local paths=() project path input is_known
  for project in $(sed -nE 's/.*<Project Path="([^"]*)".*/\1/p' Skep.slnx); do inputs[$project]=$(inputs_of "$project"); done

  while IFS= read -r path; do
    affected[tests/Skep.Architecture.Tests/Skep.Architecture.Tests.csproj]=1
    if [[ $path == *.md ]]; then
      # A page affects only the tests that read it.
      for input in $(git grep --untracked -lF "${path##*/}" -- 'tests/*.cs' 'tests/*.csproj' | cut -d / -f 2 | uniq); do
        affected[tests/$input/$input.csproj]=1
      done
      continue
    fi
    is_known=
    for input in ${inputs[*]}; do [[ $path != "$input"/* ]] || is_known=1; done
    # A shared setting or script can affect anything.
    [ -n "$is_known" ] || { printf '%s\n' "${!inputs[@]}" | sort; return; }
    paths+=("$path")
  done

  # Each affected project counts as changed for those that refer to it.
  local -A reached=()
  while [ ${#paths[@]} -gt 0 ]; do
    path=${paths[-1]}
    unset 'paths[-1]'
    for project in "${!inputs[@]}"; do
      for input in ${inputs[$project]}; do
        if [[ -z ${reached[$project]:-} && $path == "$input"/* ]]; then reached[$project]=1 affected[$project]=1 paths+=("$project"); fi
      done
    done
  done
  [ ${#affected[@]} = 0 ] || printf '%s\n' "${!affected[@]}" | sort
}
