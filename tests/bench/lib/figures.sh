# Runs that take turns, and what the scripts make of their figures. common.sh sources this file.
#
# A series is one kind of run. Its figures are in a file for each server, "$dir/SERIES.SERVER", with a line for each run.
# shellcheck shell=bash
# shellcheck disable=SC2154 # nodes.sh sets dir

# take_turns SERIES FUNCTION SERVER…: calls FUNCTION SERVER for each, PAIRS times. It prints a line of figures, and may read `pair` and
# `turn`, which count from 1. Each pair begins with the next server, so that none always meets what another has left behind.
take_turns() {
    local series=$1 measure=$2 order=("${@:3}") pair turn server
    for pair in $(seq "${PAIRS:-5}"); do
        for turn in $(seq "${#order[@]}"); do
            server=${order[turn - 1]}
            "$measure" "$server" >> "$dir/$series.$server"
            echo "$series, pair $pair, $server: $(tail -n 1 "$dir/$series.$server")" >&2
        done
        order=("${order[@]:1}" "${order[0]}")
    done
}

# median COLUMN FILE
median() {
    awk -v column="$1" '{ print $column }' "$2" | sort -g |
        awk '{ value[NR] = $1 } END { print (value[int((NR + 1) / 2)] + value[int(NR / 2) + 1]) / 2 }'
}

# pairs SERIES COLUMN PEER: for each pair, Watchword's figure and the peer's.
pairs() {
    paste "$dir/$1.watchword" "$dir/$1.$3" | awk -v column="$2" '{ print $column, $(NF / 2 + column) }'
}

# ratio SERIES COLUMN PEER: the median of the pairs' ratios.
ratio() { pairs "$@" | awk '{ print $1 / $2 }' | median 1 -; }

# record WORK UNIT PEER: adds the pairs on standard input to the file FIGURES, if all.sh has named one. report.py describes it.
record() {
    awk -v OFS='\t' -v work="$1" -v unit="$2" -v peer="$3" '{ $1 = $1; print work, unit, peer, $0 }' >> "${FIGURES:-/dev/null}"
}

# record_rates SERIES WORK PEER: for lines of a rate, a p50 and a p99.
record_rates() { paste <(pairs "$1" 1 "$3") <(pairs "$1" 3 "$3") | record "$2" /s "$3"; }

# report_rates SERIES WORK PEER…: for lines of a rate, a p50 and a p99.
report_rates() {
    local series=$1 work=$2 server file
    shift 2
    printf '\n%s\n%-24s %12s %10s %10s %16s\n' "$work" SERVER 'PER SECOND' 'P50 us' 'P99 us' "WATCHWORD'S RATIO"
    for server in watchword "$@"; do
        file=$dir/$series.$server
        printf '%-24s %12.0f %10.0f %10.0f' "$server" "$(median 1 "$file")" "$(median 2 "$file")" "$(median 3 "$file")"
        if [ "$server" != watchword ]; then
            printf ' %17.2f' "$(ratio "$series" 1 "$server")"
            record_rates "$series" "$work" "$server"
        fi
        echo
    done
}
