#!/usr/bin/env bash
# Makes the folder of a release: runs one node of it, fills it, and keeps what the node has stored and what it prints.
#
#   tests/it/released/make.sh PROGRAM FOLDER
#   tests/it/released/make.sh target/release/watchword tests/it/released/COMMIT
#
# Builds nothing. Needs radclient, oathtool, openssl and curl, and the ports 7400, 1812, 1813 and 8443 of 127.0.0.1.
set -euo pipefail
[ "$#" -eq 2 ] || { echo "usage: $0 PROGRAM FOLDER" >&2; exit 2; }
watchword=$(realpath "$1")
mkdir "$2"
folder=$(realpath "$2")

umask 077
work=$(mktemp -d)
node=
leave() {
  [ -z "$node" ] || kill "$node" 2>/dev/null || true
  rm -rf "$work"
}
trap leave EXIT
cd "$work"

cli() { "$watchword" "$@" --config watchword.toml; }

# Has a user log in, and says how that must end: Accept or Reject.
log_in() {
  local user=$1 typed=$2 expected=$3 said
  said=$(echo "User-Name = $user, User-Password = '$typed', Message-Authenticator = 0x00" |
    radclient -x -r 1 -t 20 127.0.0.1:1812 auth "$(cat vpn.secret)" 2>&1) || true
  [[ $said = *"Received Access-$expected"* ]] || { echo "$said" >&2; return 1; }
}

cat >watchword.toml <<'END'
data_dir = "data"
[key]
key_file = "data.key"
[peers]
listen = "127.0.0.1:7400"
advertise = "127.0.0.1:7400"
[radius]
listen = ["127.0.0.1:1812"]
accounting = ["127.0.0.1:1813"]
[raft]
snapshot_after = 100
END
# The tests bring a certificate of their own, so the file that is kept has none.
install -m 644 -t "$folder" watchword.toml
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost \
  -addext basicConstraints=CA:FALSE -keyout https.key -out https.pem 2>/dev/null
printf '%s\n' '[https]' 'listen = "127.0.0.1:8443"' 'certificate_file = "https.pem"' 'key_file = "https.key"' >>watchword.toml
cli init >/dev/null
"$watchword" serve --config watchword.toml 2>node.log &
node=$!
until cli status --format json 2>/dev/null | grep '"ready": true' >/dev/null; do
  kill -0 "$node" || { cat node.log >&2; exit 1; }
  sleep 0.1
done

# Everything in here is made up. Tests look for ben's token and the client vpn.
key=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ
password='correct horse'
for secret in vpn nps smpp; do printf 'made up for %s' "$secret" >"$secret.secret"; done
printf 'passphrase of the backup' >backup.passphrase
cat >users.csv <<END
username,full_name,mail,groups,language,password,totp_key,hotp_key
ann,Ann Lee,ann@example.org,staff;vpn,en,$password,A${key#?},
ben,Ben Öz,ben@example.org,staff,de,$password,,$key
cleo,Cleo D'Arc,cleo@example.org,vpn,fr,$password,,
END
printf '%s\n' 'first pet = Rex' 'birth place = Ulm' 'school = Oak Lane' 'street = Mill Road' >ben.answers
{
  cli user import users.csv
  cli device add ben questions --answers-file ben.answers
  cli device add cleo phone --number '+44 20 7946 0123'
  cli device add cleo codes
  echo 2580 | cli user pin cleo
  cli client add radius vpn --address 127.0.0.0/8 --secret-file vpn.secret --application 'Released VPN' \
    --remember 1h --reply Filter-Id=vpn --reply 'staff: Class=staff'
  cli directory add ldap corp --server ldaps://dc1.example.org --template '{user}@example.org'
  cli directory add radius nps --server nps1.example.org --secret-file nps.secret
  cli provider add smpp centre --address smsc.example.org --sender Example --account mfa --password-file smpp.secret
  cli provider add webpush browsers --contact mailto:mfa@example.org
  cli settings set lockout.minutes 20
  cli settings set app.url https://mfa.example.org:8443
  cli settings set prompt.text.fr 'Le code envoyé au {to} :'
  cli user block ben --reason 'left the building'
  cli user unblock ben --reason 'came back'
  cli user bypass cleo --reason 'phone at home'
  cli user alias add ann a.lee
  cli admin add ann --role owner
  cli admin add ben --role helpdesk --group vpn
  cli client add sdk shop --application 'Our shop' --number-matching yes
  cli key add shop --permission users.see --permission logins.decide >shop.key
  cli group add Contractors
  cli group add-member Contractors ann
  cli policy add remote --trusted-network 203.0.113.0/24 --deny-network 198.51.100.0/24
  cli client add radius office --address 192.0.2.32/28 --secret-file vpn.secret --policy remote --allow-group Contractors
  cli user exempt ann --policy remote --until never --reason 'service account'
  cli scim add entra --format json | sed -n 's/.*"token": "\(.*\)".*/\1/p' >scim.key
  curl --silent --fail --cacert https.pem --oauth2-bearer "$(cat scim.key)" --json '{"userName": "eva"}' https://localhost:8443/scim/v2/Users
  cli settings set invitation.needs_password 0
  code=$(cli device invite cleo --format json | sed -n 's/.*"code": "\(.*\)".*/\1/p')
  "$watchword" phone activate "$code" --server https://localhost:8443 --ca-file https.pem --file phone.json
} >/dev/null
curl --silent --fail --cacert https.pem --output openapi.json https://localhost:8443/MultiFactorAuthWebServiceSdk/v1/openapi.json
passcode=$(oathtool --hotp -b -c 0 "$key")
log_in ben "$password,$passcode" Accept
log_in ben "$password,$passcode" Reject
log_in ann 'wrong horse' Reject

cli backup backup --passphrase-file backup.passphrase >/dev/null
for listing in 'user list' 'client list' 'directory list' 'provider list' 'settings show' attempts 'user history' \
  'role list' 'admin list' 'key list' audit 'sync list' 'signing-key list' 'group list' 'policy list' 'user exemptions' \
  'campaign list' 'user deleted' 'user show cleo' 'user connections ann'; do
  # shellcheck disable=SC2086 # its words
  cli $listing --format json
done >holds.json
cli config export >config.toml
# The next release must also recover what a crash leaves.
kill -KILL "$node"
wait "$node" 2>/dev/null || true
node=
tar --create --gzip --exclude admin.sock --file data.tar.gz data

# Each argument of each command in a line, as the help explains it.
describe() {
  local help command
  help=$("$watchword" "$@" --help)
  help=${help%%$'\nExample'*}
  sed -nE 's/^ +(-[a-zA-Z], )?(--[a-z-]+( <[A-Z_]+>)?).*/\2/p' <<<"$help" | LC_ALL=C sort -u | sed "s/^/watchword ${*:+$* }/"
  sed -nE 's/^ +(<[A-Z_]+>|\[[A-Z_]+\]).*/\1/p' <<<"$help" | sed "s/^/watchword ${*:+$* }/"
  for command in $(sed -nE '/^Usage:/,/^(Arguments|Options):$/s/^  ([a-z][a-z-]*).*/\1/p' <<<"$help"); do
    [ "$command" = help ] || describe "$@" "$command"
  done
}
describe >cli.txt
"$watchword" --version >version

install -m 644 -t "$folder" backup backup.passphrase cli.txt config.toml data.key data.tar.gz holds.json openapi.json phone.json \
  scim.key shop.key version
logs=$(echo watchword-logs-*)
install -m 644 -D -t "$folder/$logs" "$logs"/*
