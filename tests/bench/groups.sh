#!/usr/bin/env bash
# One node whose users are each in 20 groups: sign-ins, the preview of a change, and the sync of one membership.
#
#   tests/bench/groups.sh [PATH/TO/watchword [EARLIER/watchword…]]     otherwise target/dist/watchword
#
# sign-ins: passcodes by RADIUS, 256 in flight; the programs take turns. Each user is in one of 50 allowed groups, if the program can
#   limit a RADIUS application to groups.
# preview: of removing one of these groups, beside `audit verify`, after at least LOGINS sign-ins. Then sign-ins while previews run without a pause.
# sync: from slapd with syncrepl, after one user has joined a group of 400. It needs slapd and ldap-utils.
# leavers: the slowest sign-in while one sync disables LEAVERS users. It needs slapd.
#
# Environment:
#   PARTS="sign-ins preview sync leavers"
#   LEAVERS=10000
#   PAIRS=5
#   USERS=100000            in a twentieth as many groups
#   LOGINS=1000000
#   PEOPLE="10000 100000"   sizes of the directory
#   PORTS=28860             the port of slapd on loopback; three for each program follow
# shellcheck disable=SC2034 # the libraries read them
compares=yes
# shellcheck source=tests/bench/lib/common.sh
source "$(dirname "$0")/lib/common.sh"
parts=${PARTS:-sign-ins preview sync leavers}
users=${USERS:-100000}
nodes=1
server=ldaps://127.0.0.1:${PORTS:-28860}
first_port=$((${PORTS:-28860} + 1))

# shellcheck source=tests/bench/lib/nodes.sh
source "$bench/lib/nodes.sh"
# shellcheck source=tests/bench/lib/slapd.sh
source "$bench/lib/slapd.sh"

seconds() {
    local begun=$EPOCHREALTIME
    "$@" > /dev/null 2> "$dir/error" || fail "$(cat "$dir/error")"
    awk -v begun="$begun" -v now="$EPOCHREALTIME" 'BEGIN { print now - begun }'
}

# prepare NAME
prepare() {
    use_cluster "$1"
    start_nodes
    "$watchword" bench users --count "$users" --kind hotp > "$dir/$1.csv"
    awk -v layer=$((users / 400)) 'NR == 1 { print $0 ",groups"; next } {
        printf "%s,allowed%d", $0, NR % 50
        for (k = 1; k < 20; k++) printf ";group%d", k * layer + (NR + k * int(NR / layer)) % layer
        print ""
    }' "$dir/$1.csv" > "$dir/import.csv"
    import_users "$dir/import.csv"
    add_client
    if [[ $("$program" application edit --help) == *--allow-group* ]]; then
        on "$first_node" application edit bench --allow-group=allowed{0..49} > /dev/null 2>&1
    fi
}

# sign_in NAME ARGUMENT…
sign_in() {
    use_cluster "$1"
    load_nodes --users-file "$dir/$1.csv" --in-flight 256 --warm-up 0s "${@:2}"
}
rate() { sign_in "$1" --seconds 5 && rates; }

preview() { on 1 application edit bench --allow-group=allowed{1..49} --preview; }

# read_log watchword|verify: a further sign-in keeps the node from reusing its last scan.
read_log() {
    sign_in watchword --requests 1
    if [ "$1" = verify ]; then
        seconds on 1 audit verify
    else
        seconds preview
    fi
}

measure_preview() {
    local alone
    sign_in watchword --requests "${LOGINS:-1000000}"
    take_turns preview read_log watchword verify
    printf '\npreview %.2f s, audit verify %.2f s, ratio %.2f\n' \
        "$(median 1 "$dir/preview.watchword")" "$(median 1 "$dir/preview.verify")" "$(ratio preview 1 verify)"
    preview 2> /dev/null | sed -n 1,2p
    alone=$(rate watchword)
    touch "$dir/previewing"
    while [ -e "$dir/previewing" ]; do preview > /dev/null 2>&1; done &
    echo "sign-ins per second, p50 and p99 in us: $alone alone, $(rate watchword) beside previews"
    rm "$dir/previewing"
    wait $!
}

# join_group PERSON
join_group() {
    printf 'dn: cn=group0,%s\nchangetype: modify\nadd: member\nmember: uid=person%d,ou=people,%s\n' "$base" "$1" "$base" |
        LDAPTLS_CACERT=$dir/server.pem ldapmodify -x -H "$server" -D "cn=admin,$base" -w admin > /dev/null
    seconds on 1 sync run example.org
    [[ $(on 1 user show "person$1" --format json) == *'"group0"'* ]] || fail "person$1 has not joined"
}

# measure_sync PEOPLE
measure_sync() {
    local layer=$(($1 / 400)) picked first person
    start_slapd "$server" 'moduleload syncprov' 'index member,uniqueMember,cn,entryCSN eq' 'overlay syncprov' 'syncprov-sessionlog 1000' < <(
        seq -f 'person%.0f' 0 $(($1 - 1)) | people secret
        awk -v layer="$layer" -v base="$base" 'BEGIN { for (group = 0; group < 20 * layer; group++) {
            printf "dn: cn=group%d,%s\nobjectClass: groupOfNames\ncn: group%d\n", group, base, group
            for (n = 0; n < 400; n++) printf "member: uid=person%d,ou=people,%s\n", n * layer + (group + int(group / layer) * n) % layer, base
            print ""
        } }'
    )
    start_nodes
    on 1 directory connect example.org --server "$server" --ca-file "$dir/server.pem" \
        --account "$reader" --account-password-file "$dir/reader.password" --sign-in no > /dev/null 2>&1
    on 1 sync add example.org --every 24h > /dev/null 2>&1
    seq -f "cn=group%.0f,$base" 0 $((20 * layer - 1)) | while mapfile -t -n 100 picked && [ "${#picked[@]}" -gt 0 ]; do
        seconds on 1 group sync example.org "${picked[@]}" > /dev/null
    done
    on 1 sync rule add example.org --ou people --no-preview > /dev/null 2>&1
    first=$(seconds on 1 sync run example.org)
    for person in $(seq "${PAIRS:-5}"); do join_group $((person * layer + 1)); done > "$dir/joins"
    printf '%d people in %d groups: first sync %.1f s, one membership %.3f s\n' "$1" $((20 * layer)) "$first" "$(median 1 "$dir/joins")"
    stop 1 0
    rm -r "${dir:?}/1"
}

# measure_leavers LEAVERS
measure_leavers() {
    local alone
    start_slapd "$server" < <(seq -f 'person%.0f' 1 "$1" | people secret)
    start_nodes
    "$watchword" bench users --count "$users" --kind hotp > "$dir/watchword.csv"
    import_users "$dir/watchword.csv"
    add_client
    on 1 directory connect example.org --server "$server" --ca-file "$dir/server.pem" \
        --account "$reader" --account-password-file "$dir/reader.password" --sign-in no > /dev/null 2>&1
    on 1 sync add example.org --every 24h > /dev/null 2>&1
    on 1 sync rule add example.org --ou people --no-preview > /dev/null 2>&1
    seconds on 1 sync run example.org > /dev/null
    load_nodes --users-file "$dir/watchword.csv" --in-flight 4 --warm-up 0s --seconds 5
    alone=$(field max)
    (sleep 1 && on 1 sync rule edit example.org 1 --filter '(uid=nobody)' --no-preview > /dev/null 2>&1) &
    load_nodes --users-file "$dir/watchword.csv" --in-flight 4 --warm-up 0s --seconds 20
    on 1 sync show example.org --format json > "$dir/source.json"
    [ "$(field leavers "$dir/source.json")" = "$1" ] || fail "the sync has not ended during the sign-ins"
    echo "slowest sign-in in us: $alone alone, $(field max) while a sync disables $1 users"
    stop 1 0
    rm -r "${dir:?}/1"
}

if [[ $parts == *sign-ins* || $parts == *preview* ]]; then
    for name in "${names[@]}"; do prepare "$name"; done
    if [[ $parts == *sign-ins* ]]; then
        take_turns rate rate "${names[@]}"
        report_rates rate "$users users, each in 20 groups" "${names[@]:1}"
    fi
    if [[ $parts == *preview* ]]; then measure_preview; fi
    stop "${!pids[@]}"
    rm -r "${dir:?}/1"
fi
if [[ $parts == *sync* ]]; then
    use_cluster watchword
    make_certificate
    for size in ${PEOPLE:-10000 100000}; do measure_sync "$size"; done
fi
if [[ $parts == *leavers* ]]; then
    use_cluster watchword
    make_certificate
    measure_leavers "${LEAVERS:-10000}"
fi
