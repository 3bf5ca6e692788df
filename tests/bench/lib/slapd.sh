# One slapd on this machine, for the scripts that need one. They source it after nodes.sh, and `stop 0` ends it.
# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # nodes.sh sets some, and the scripts read others

base=dc=example,dc=org
# An account that may read everything.
reader=cn=reader,$base
printf reader > "$dir/reader.password"

# start_slapd URL LINE…: with the entries on standard input, and these further lines of configuration.
# ldaps:// needs make_certificate first.
start_slapd() {
    local url=$1 tls=
    shift
    [[ $url != ldaps:* ]] || printf -v tls 'TLSCertificateFile %s\nTLSCertificateKeyFile %s' "$dir/server.pem" "$dir/server.key"
    rm -rf "$dir/slapd"
    mkdir "$dir/slapd"
    cat > "$dir/slapd.conf" <<CONF
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
# As in Debian's configuration. Otherwise each request goes to syslog.
loglevel none
$tls
database mdb
maxsize 4294967296
suffix $base
rootdn cn=admin,$base
rootpw admin
directory $dir/slapd
index objectClass,entryUUID eq
index uid eq,sub
limits users size=unlimited
$(printf '%s\n' "$@")
CONF
    {
        printf 'dn: %s\nobjectClass: domain\ndc: example\n\n' "$base"
        printf 'dn: %s\nobjectClass: organizationalRole\nobjectClass: simpleSecurityObject\n' "$reader"
        printf 'cn: reader\nuserPassword: reader\n\ndn: ou=people,%s\nobjectClass: organizationalUnit\nou: people\n\n' "$base"
        cat
    } | slapadd -q -w -f "$dir/slapd.conf"
    slapd -d 0 -f "$dir/slapd.conf" -h "$url" > "$dir/slapd.log" 2>&1 &
    pids[0]=$!
    until (: < "/dev/tcp/127.0.0.1/${url##*:}") 2> /dev/null; do
        kill -0 "${pids[0]}" || { cat "$dir/slapd.log" >&2; exit 1; }
        sleep 0.1
    done
}

# people PASSWORD: an entry for each name on standard input.
people() {
    awk -v base="$base" -v hash="$(slappasswd -s "$1")" '{
        printf "dn: uid=%s,ou=people,%s\nobjectClass: inetOrgPerson\nuid: %s\ncn: %s\nsn: %s\nuserPassword: %s\n\n", $1, base, $1, $1, $1, hash
    }'
}

# start_company URL FILE: a slapd with the users of FILE, whose password is "correct horse". All are in the group `vpn`, and
# each is in four groups of 500. make_certificate comes first.
start_company() {
    start_slapd "$1" 'moduleload memberof' 'moduleload syncprov' 'index member,cn,entryCSN eq' 'overlay memberof' 'overlay syncprov' < <(
        awk -F, -v base="$base" -v hash="$(slappasswd -s 'correct horse')" 'NR > 1 {
            dn = "uid=" $1 ",ou=people," base
            printf "dn: %s\nobjectClass: inetOrgPerson\nuid: %s\ncn: %s\nsn: %s\nuserPassword: %s\n", dn, $1, $1, $1, hash
            for (k = 0; k < 5; k++) {
                group = k ? "team" k "-" int((NR + 100 * k) / 500) : "vpn"
                member[group, ++size[group]] = dn
                printf "memberOf: cn=%s,%s\n", group, base
            }
            print ""
        } END {
            for (group in size) {
                printf "dn: cn=%s,%s\nobjectClass: groupOfNames\ncn: %s\n", group, base, group
                for (n = 1; n <= size[group]; n++) print "member: " member[group, n]
                print ""
            }
        }' "$2"
    )
}

# join_company URL: links the node's users to that slapd, syncs their groups, and has the client `bench` require the directory's
# password and the group `vpn`.
join_company() {
    local groups
    mapfile -t groups < <(slapcat -f "$dir/slapd.conf" -a '(objectClass=groupOfNames)' | sed -n 's/^dn: //p')
    {
        on "$first_node" directory connect example.org --server "$1" --ca-file "$dir/server.pem" \
            --account "$reader" --account-password-file "$dir/reader.password" --sign-in no
        on "$first_node" sync add example.org --every 24h
        printf '%s\n' "${groups[@]}" | xargs -n 100 "$program" group sync example.org --config "$dir/$first_node/watchword.toml"
        on "$first_node" sync rule add example.org --ou people --no-preview
        on "$first_node" sync run example.org --link
        on "$first_node" application edit bench --first-factor example.org --allow-group vpn
    } > "$dir/company.log" 2>&1
}
