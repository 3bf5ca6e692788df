# The release gate's records. GATE/STEP/HASH has the result of a step on the inputs with that hash,
# and GATE/STEP/HASH.log has its output. The inputs are the working tree, the compiler and some variables.
# shellcheck shell=bash

# Every step reads the product and the runner. Only some read the files that this expression matches.
optional_files='docs/|[^/]*\.md$|fuzz/|jepsen/|tests/(?!run$|steps/(install|process|rust)\.sh$)'

# optional_inputs STEP: an expression for the optional files that can change its result.
# A step that is not in this table depends on every file.
optional_inputs() {
  local nextest='tests/nextest.toml' lab='jepsen/|tests/steps/jepsen.sh'
  local peer_tests="docs/(?!develop/)|[^/]*\.md$|tests/it/|tests/steps/(integration|peers).sh|$nextest"
  case $1 in
    optimised-build) echo 'tests/sim/|jepsen/' ;;
    sim | seeds-*) echo 'tests/sim/|tests/steps/simulation.sh' ;;
    model) echo 'tests/model/|tests/steps/simulation.sh' ;;
    jepsen | jepsen-unit | smoke-* | distance | sites | alone | all-faults) echo "$lab|$nextest" ;;
    control-*) echo "tests/sim/|tests/steps/control.sh|$lab" ;;
    fuzz-*) echo 'fuzz/|tests/steps/fuzz.sh' ;;
    all-tests) echo "tests/(flow|sim|it/harness)/|$nextest" ;;
    power-cut | kill) echo "tests/steps/(stress|jepsen).sh|$nextest" ;;
    slow-link) echo 'tests/bench/|tests/steps/(stress|jepsen|peers).sh' ;;
    soak) echo 'tests/soak/|tests/it/ldap/peers/|tests/steps/(stress|jepsen|peers|release).sh' ;;
    instructions) echo 'tests/bench/|tests/steps/bench.sh' ;;
    api) echo 'tests/clients/|tests/contract.sh|tests/steps/integration.sh' ;;
    fronts | peers | slow-*) echo "$peer_tests" ;;
    chaos) echo "$peer_tests|tests/steps/stress.sh" ;;
    upgrade-*) echo "$peer_tests|tests/steps/release.sh" ;;
    package-*) echo "$peer_tests|tests/package.sh|tests/deploy/|tests/steps/(release|jepsen).sh" ;;
    *) echo '.' ;;
  esac
}

# is_input VARIABLE STEP: whether the variable can change what the step shows.
is_input() {
  case $1 in
    WATCHWORD_GATE) false ;;
    WATCHWORD_SIM_SEEDS) [[ $2 == sim || $2 == seeds-* ]] ;;
    WATCHWORD_JEPSEN_SUITE) [[ $2 == jepsen ]] ;;
    WATCHWORD_FUZZ_SECONDS) [[ $2 == fuzz-* ]] ;;
    WATCHWORD_PACKAGED) [[ $2 == package-* || $2 == ansible || $2 == soak ]] ;;
    WATCHWORD_SOAK_MINUTES) [[ $2 == soak ]] ;;
    WATCHWORD_RELEASED) [[ $2 == upgrade-* || $2 == peers || $2 == slow-* ]] ;;
    WATCHWORD_CHAOS_LOGINS) [[ $2 == chaos || $2 == peers || $2 == slow-* ]] ;;
    WATCHWORD_KILLS) [[ $2 == kill || $2 == test || $2 == all-tests ]] ;;
    WATCHWORD_POWER_CUTS) [[ $2 == power-cut ]] ;;
    WATCHWORD_* | PROPTEST_* | NEXTEST_* | CARGO_PROFILE_* | RUSTFLAGS) true ;;
    *) false ;;
  esac
}

# Prints the project's files, each followed by a zero byte: committed or not, but not the ignored ones.
project_files() {
  local file
  if git rev-parse --git-dir >/dev/null 2>&1; then
    git ls-files -z --cached --others --exclude-standard
  else
    find . \( -name .git -o -name target -o -name store -o -name __pycache__ \) -prune -o -type f -printf '%P\0'
  fi | LC_ALL=C sort -zu | while IFS= read -rd '' file; do
    [ ! -f "$file" ] || printf '%s\0' "$file"
  done
}

# Prints the compiler's version, and lines "FACT  PATH" for the content and the mode of each file.
tree_listing() {
  local files file
  rustc --version
  mapfile -td '' files < <(project_files)
  printf '%s\0' "${files[@]}" | xargs -0 sha256sum --
  for file in "${files[@]}"; do
    [ ! -x "$file" ] || echo "executable  $file"
  done
}

# input_variables STEP: prints those that are set.
input_variables() {
  local name
  for name in $(compgen -e | LC_ALL=C sort); do
    if is_input "$name" "$1"; then echo "$name=${!name}"; fi
  done
}

# record_of STEP LISTING: the path of the step's record for that tree.
record_of() {
  local hash variable
  hash=$({
    grep -vP "^[^ ]+  (?=$optional_files)(?!$(optional_inputs "$1"))" <<<"$2"
    input_variables "$1" | while IFS= read -r variable; do
      echo "$variable"
      # Another program may have taken the place of the one that was tested.
      if [[ $variable =~ ^WATCHWORD_(PACKAGED|RELEASED)= && -f ${variable#*=} ]]; then sha256sum <"${variable#*=}"; fi
    done
  } | sha256sum)
  echo "${WATCHWORD_GATE:-target/gate}/$1/${hash:0:20}"
}

# open_record RECORD: an earlier result goes with its log.
open_record() {
  mkdir -p "${1%/*}"
  # Records in the working tree must not count as inputs.
  echo '*' >"${1%/*}/.gitignore"
  rm -f "$1"
  : >"$1.log"
}

# close_record STEP RECORD RESULT SECONDS
close_record() {
  if [ "$(record_of "$1" "$(tree_listing)")" = "$2" ]; then
    echo "$4 $3" >"$2"
  else
    echo "== $1: not recorded, because files changed while it ran"
  fi
}

has_passed() { grep -qsx '[0-9]* passed' "$(record_of "$1" "$(tree_listing)")"; }

# print_row STEP RESULT [SECONDS [LOG]]
print_row() { printf '%-26s %-8s %7s%s\n' "$1" "$2" "${3:+$3 s}" "${4:+  $4}"; }

# print_status NAME…: prints the records for the tree as it is now. Exits with 0 only if all have passed.
print_status() {
  local listing step record result seconds log steps=0 passed=0 total=0 variables=''
  listing=$(tree_listing)
  for step in $(expand "$@"); do
    record=$(record_of "$step" "$listing")
    result='not run' seconds='' log=''
    if [ -s "$record" ]; then read -r seconds result <"$record"; fi
    case $result in
      passed) passed=$((passed + 1)) ;;
      failed | 'left out') log=$record.log ;;
    esac
    print_row "$step" "$result" "$seconds" "$log"
    steps=$((steps + 1)) total=$((total + ${seconds:-0}))
    variables+=$(input_variables "$step")$'\n'
  done
  # Whoever reads the table must see that a step was shortened.
  sort -u <<<"$variables" | sed -n 's/^./with &/p'
  echo "$passed of $steps steps have passed on this code; $total s in all"
  exit $((passed < steps))
}
