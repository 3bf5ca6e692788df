#!/usr/bin/env bash
# The main figures in one sitting, each beside its peer: a table and a chart for docs/reference/benchmarks.md. `tests/run bench` builds the
# programs, installs the peers and calls this script.
#
#   tests/bench/all.sh PATH/TO/watchword [EARLIER/watchword]
#
# It takes about an hour on two cores, and needs a quiet machine, and root or sudo for the part `distance`. A part that fails
# does not stop the others. The results of each part stay until it is run again, so a single part can be repeated.
#
# Environment, beside that of each script:
#   ONLY="freeradius standby directory privacyidea memory passwords etcd overload scale ldap oidc eap distance"
#   RESULTS=target/bench     gets table.md and chart.svg, and the figures and output of each part
compares=yes
source "$(dirname "$0")/lib/common.sh"
programs=("$watchword" "${@:2}")
results=$(realpath --canonicalize-missing "${RESULTS:-$root/target/bench}")
parts=(freeradius standby directory privacyidea memory passwords etcd overload scale ldap oidc eap distance)
read -ra chosen <<< "${ONLY:-${parts[*]}}"

# measure SCRIPT ARGUMENT…
measure() {
    echo "${STORE:+STORE=$STORE }${NODES:+NODES=$NODES }tests/bench/$1" > "$FIGURES"
    "$bench/$1" "${@:2}"
}

part_directory() { STORE=postgresql measure directory.sh "$watchword"; }
part_freeradius() { STORE=postgresql IN_FLIGHT=32 measure compare.sh "${programs[@]}"; }
part_standby() { STORE=postgresql NODES=3 IN_FLIGHT=32 measure compare.sh "$watchword"; }
part_privacyidea() { measure privacyidea.sh "$watchword"; }
part_memory() { IN_FLIGHT=32 measure compare.sh "$watchword"; }
part_passwords() { CASES='proxy mschap' measure first_factor.sh "$watchword"; }
part_overload() { measure overload.sh "$watchword"; }
part_etcd() { IN_FLIGHT='256 16 1' measure etcd.sh "${programs[@]}"; }
part_scale() { measure scale.sh "${programs[@]}"; }
part_ldap() { SCHEMES=ldaps PARTS='binds searches' measure ldap.sh "$watchword"; }
part_oidc() { measure web/oidc.sh "$watchword"; }
part_eap() { PARTS=compare measure eap.sh "$watchword"; }
part_distance() {
    local sudo=()
    [ "$(id -u)" = 0 ] || sudo=(sudo)
    echo tests/bench/distance/sites.py > "$FIGURES"
    "${sudo[@]}" "$bench/distance/sites.py" --only round-trips --samples "${PAIRS:-5}" --figures "$FIGURES" "${programs[@]}"
}

for part in "${chosen[@]}"; do
    declare -F "part_$part" > /dev/null || fail "ONLY has ${parts[*]}, not $part"
done
mkdir -p "$results"
failed=()
for part in "${chosen[@]}"; do
    echo "== $part, after $((SECONDS / 60)) minutes"
    export FIGURES=$results/$part.tsv
    "part_$part" 2>&1 | tee "$results/$part.log" || { failed+=("$part"); rm -f "$FIGURES"; }
done

figures=()
for part in "${parts[@]}"; do
    [ ! -e "$results/$part.tsv" ] || figures+=("$results/$part.tsv")
done
if [ "${#figures[@]}" -gt 0 ]; then
    echo "== $results/table.md and chart.svg, after $((SECONDS / 60)) minutes"
    "$bench/lib/report.py" "$results/chart.svg" "${figures[@]}" | tee "$results/table.md"
fi
[ "${#failed[@]}" = 0 ] || fail "these parts have failed, and are not in the table: ${failed[*]}. ONLY=\"${failed[*]}\" repeats them."
