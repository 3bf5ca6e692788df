# The records of the tiers. RECORDS/STEP/HASH has the result of a step on the inputs with that hash,
# and RECORDS/STEP/HASH.log has its output. The inputs are the working tree, the compiler and some variables.
# shellcheck shell=bash

records=${WATCHWORD_GATE:-target/gate}

# New advisories appear while the code stays the same.
audit_valid_days=7

# checker_inputs STEP: for a check of the checkers, an expression for all files that count. Fails for other steps.
# The name `mutant-switches` stands for the product's lines that ask for a mutant: see `tree_listing`.
checker_inputs() {
  local controls='core/src/mutant.rs|mutant-switches$|tests/steps/control.sh' jepsen='jepsen/(?!.*\.md$)'
  case $1 in
    runner) echo 'tests/run$|tests/runner.sh|tests/steps/(process|records).sh' ;;
    model) echo 'tests/model/(?!.*\.md$)' ;;
    jepsen-unit | smoke-lab) echo "$jepsen" ;;
    control-sim-*) echo "$controls|tests/sim/" ;;
    control-histories) echo "$controls|tests/flow/(revocation|harness)/" ;;
    control-years) echo "$controls|tests/flow/(years|harness)/" ;;
    control-jepsen-*) echo "$controls|$jepsen" ;;
    *) return 1 ;;
  esac
}

# Every other step reads the product and the runner. Only some read the files that this expression matches.
optional_files='docs/|[^/]*\.md$|\.github/|fuzz/|jepsen/|tests/(?!run$|steps/(install|process|rust)\.sh$)'

# optional_inputs STEP: an expression for the optional files that can change its result.
# A step that is not in this table depends on every file.
optional_inputs() {
  local nextest='tests/nextest.toml'
  local peer_tests="docs/(?!develop/)|[^/]*\.md$|tests/(it|harness)/|tests/steps/(integration|peers).sh|$nextest"
  case $1 in
    optimised-build) echo 'tests/sim/|jepsen/' ;;
    package-program) echo 'tests/steps/rust.sh' ;;
    seeds-*) echo 'tests/sim/|tests/steps/simulation.sh' ;;
    years | histories) echo 'tests/(flow|sim|harness)/|tests/steps/simulation.sh' ;;
    jepsen | smoke-runs | distance | sites | alone | all-faults | jepsen-power | jepsen-restore | random-faults-*) echo 'jepsen/|tests/steps/jepsen.sh' ;;
    fuzz-*) echo 'fuzz/|tests/steps/fuzz.sh' ;;
    test-slow) echo 'docs/(?!develop/)|tests/(flow|sim|process|harness|it/harness|it/released)/' ;;
    power-cut | kill) echo "tests/steps/(stress|jepsen).sh|$nextest" ;;
    slow-link) echo 'tests/bench/|tests/steps/(stress|jepsen|peers).sh' ;;
    soak) echo 'tests/soak/|tests/it/ldap/peers/|tests/steps/(stress|jepsen|peers).sh' ;;
    instructions) echo 'tests/bench/|tests/steps/bench.sh' ;;
    api-*) echo 'tests/clients/|tests/contract.sh|tests/steps/integration.sh' ;;
    fronts | share | peers | slow-*) echo "$peer_tests" ;;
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
    WATCHWORD_ADVISORY_DB) [[ $2 == audit ]] ;;
    WATCHWORD_SHARE) [[ $2 == share || $2 == jepsen ]] ;;
    WATCHWORD_SIM_SEEDS) [[ $2 == seeds-* && $2 != seeds-regressions ]] ;;
    WATCHWORD_HISTORY_SEEDS) [[ $2 == histories || $2 == test-slow ]] ;;
    WATCHWORD_YEARS_SEEDS) [[ $2 == years || $2 == test-slow ]] ;;
    WATCHWORD_JEPSEN_SUITE) [[ $2 == jepsen ]] ;;
    # It decides how many parts there are, and each part is the same.
    WATCHWORD_JEPSEN_RUNS) false ;;
    WATCHWORD_FUZZ_SECONDS) [[ $2 == fuzz-* ]] ;;
    WATCHWORD_PACKAGED) uses_packaged_program "$2" ;;
    WATCHWORD_SOAK_MINUTES) [[ $2 == soak ]] ;;
    WATCHWORD_RELEASED) [[ $2 == upgrade-* ]] ;;
    WATCHWORD_CHAOS_LOGINS) [[ $2 == chaos || $2 == share || $2 == peers || $2 == slow-* ]] ;;
    WATCHWORD_KILLS) [[ $2 == kill || $2 == test || $2 == test-slow ]] ;;
    WATCHWORD_POWER_CUTS) [[ $2 == power-cut ]] ;;
    WATCHWORD_* | PROPTEST_* | NEXTEST_* | CARGO_PROFILE_* | RUSTFLAGS) true ;;
    *) false ;;
  esac
}

uses_packaged_program() {
  case $1 in
    peers | slow-* | api-* | upgrade-* | package-* | monitoring | kubernetes | ansible | soak | chaos) true ;;
    smoke-runs | distance | sites | alone | all-faults | jepsen-power | jepsen-restore | random-faults-*) true ;;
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
  echo "$(mutant_switches "${files[@]}" | sha256sum | cut -d ' ' -f 1)  mutant-switches"
  for file in "${files[@]}"; do
    [ ! -x "$file" ] || echo "executable  $file"
  done
}

# mutant_switches FILE…: the lines of Rust that name a mutant, wherever they stand and however they are indented.
mutant_switches() {
  # grep fails if it finds nothing.
  { printf '%s\0' "$@" | grep -z '\.rs$' | xargs -0r grep -hoP '^\s*\K.*\bMutant::.*' -- || true; } | LC_ALL=C sort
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
  local hash variable inputs
  hash=$({
    if inputs=$(checker_inputs "$1"); then
      grep -P "^rustc |^[^ ]+  ($inputs)" <<<"$2"
    else
      grep -vP "^[^ ]+  (?=$optional_files)(?!$(optional_inputs "$1"))" <<<"$2"
    fi
    input_variables "$1" | while IFS= read -r variable; do
      echo "$variable"
      # Another program may have taken the place of the one that was tested.
      if [[ $variable =~ ^WATCHWORD_(PACKAGED|RELEASED)= && -f ${variable#*=} ]]; then sha256sum <"${variable#*=}"; fi
    done
  } | sha256sum)
  echo "$records/$1/${hash:0:20}"
}

create_record_folder() {
  mkdir -p "$1"
  # Records in the working tree must not count as inputs.
  echo '*' >"$1/.gitignore"
}

# open_record RECORD: an earlier result goes with its log.
open_record() {
  create_record_folder "${1%/*}"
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

# read_record STEP RECORD: sets `result` and `seconds`.
read_record() {
  result='not run'
  seconds=''
  [ -s "$2" ] || return 0
  read -r seconds result <"$2"
  if [ "$1" = audit ] && [ -z "$(find "$2" -mtime "-$audit_valid_days")" ]; then result=expired; fi
}

has_passed() {
  local result seconds
  read_record "$1" "$(record_of "$1" "$(tree_listing)")"
  [ "$result" = passed ]
}

# print_row STEP RESULT [SECONDS [LOG]]
print_row() { printf '%-26s %-8s %7s%s\n' "$1" "$2" "${3:+$3 s}" "${4:+  $4}"; }

# print_status NAME…: prints the records for the tree as it is now. Exits with 0 only if all have passed.
print_status() {
  local listing step record result seconds log steps=0 passed=0 total=0 variables=''
  listing=$(tree_listing)
  for step in $(expand "$@"); do
    record=$(record_of "$step" "$listing")
    read_record "$step" "$record"
    log=''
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

# print_and_keep_status TIER
print_and_keep_status() {
  local table=$records/times/$1.txt
  create_record_folder "${table%/*}"
  echo "$table:"
  print_status "$1" | tee "$table"
}
