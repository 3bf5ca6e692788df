#!/usr/bin/env bash
# One nginx on this machine, with the lines of docs/web/forward-auth.md: a site whose check a node answers, and the same site with a check
# that nginx answers itself, in turn. The application is nginx, too. It is measured twice: with a new connection to the application for
# each request, as the manual has it, and with connections that are kept, beside which the check weighs more.
#
#   tests/bench/web/forward_auth.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# It needs nginx, curl and h2load (Debian's nghttp2-client).
#
# Environment:
#   PAIRS=5
#   SECONDS_EACH=5        of one run
#   IN_FLIGHT=32          requests in flight, each on a connection of its own
#   USERS=10000
#   PORTS=28640           the first of nine ports on loopback
source "$(dirname "$0")/../lib/common.sh"
users=${USERS:-10000}
groups=10
kind=hotp
nodes=1
first_port=${PORTS:-28640}
application=127.0.0.1:$((first_port + 4))
declare -A site=([new_checked]=5 [new_alone]=6 [kept_checked]=7 [kept_alone]=8)
for name in "${!site[@]}"; do site[$name]=127.0.0.1:$((first_port + ${site[$name]})); done

source "$bench/lib/nodes.sh"

with_https
start_nodes
add_users
node=127.0.0.1:$(https_port 1)
on 1 settings set app.url "https://$node" > "$dir/settings.log"
on 1 application add forward-auth sites --site "https://${site[new_checked]}" --site "https://${site[kept_checked]}" \
    --second-factor none > "$dir/client.log"

# manual BLOCK: the manual's `upstream` or `server`, for this machine. The node's certificate is called "server".
# shellcheck disable=SC2016 # Markdown, not a command
manual() {
    sed -n '/^```nginx/,/^```$/p' "$root/docs/web/forward-auth.md" | sed -n "/^$1 /,/^}/p" |
        sed "s/10.0.0.11:8443/$node/; /10.0.0.1[23]:8443/d; s/nodes.example.org/server/; s/127.0.0.1:3000/$application/
            s|/etc/ssl/wiki/site.pem.key|$dir/server.key|; s|/etc/ssl/.*\.pem|$dir/server.pem|"
}

# server NAME: the site of that name.
server() {
    local changes="s/listen 443/listen ${site[$1]}/; s|https://wiki.example.org|https://${site[$1]}|"
    [[ $1 != *_alone ]] || changes+="; s|proxy_pass https://watchword.*|return 204;|"
    [[ $1 != kept_* ]] ||
        changes+="; s|proxy_pass http://.*|proxy_pass http://application; proxy_http_version 1.1; proxy_set_header Connection '';|"
    manual server | sed "$changes"
}

cat > "$dir/nginx.conf" <<CONF
daemon off; master_process off; pid $dir/nginx.pid;
events { worker_connections 4096; }
http {
    access_log off;
    $(printf "%s_temp_path $dir; " client_body proxy fastcgi uwsgi scgi)
    upstream application { server $application; keepalive 64; }
    server { listen $application; return 200 "a page\n"; }
    $(manual upstream)
    $(for name in "${!site[@]}"; do server "$name"; done)
}
CONF
/usr/sbin/nginx -e stderr -c "$dir/nginx.conf" &
pids[0]=$!
until curl --silent --output /dev/null "http://$application/"; do
    kill -0 "${pids[0]}"
    sleep 0.1
done

visit() {
    curl --silent --show-error --fail --location --cacert "$dir/server.pem" --cookie "$dir/jar" \
        --cookie-jar "$dir/jar" --header 'Accept: text/html' --header 'Sec-Fetch-Site: same-origin' --output "$dir/page" "$@"
}
sign_in=$(visit --write-out '%{url_effective}' "https://${site[new_checked]}/")
visit --data-urlencode "username=$(awk -F, 'NR == 2 { print $1 }' "$dir/users.csv")" --data-urlencode 'password=correct horse' \
    --data "step=$(grep -oPm1 'name="step" value="\K[^"]*' "$dir/page")" "${sign_in}sign-in"
visit "https://${site[new_checked]}/"
visit "https://${site[kept_checked]}/"
cookies=$(awk '$6 ~ /watchword-site/ { printf "%s=%s; ", $6, $7 }' "$dir/jar")

# measure NAME: requests a second. Each must reach the application.
measure() {
    h2load --h1 --clients="${IN_FLIGHT:-32}" --warm-up-time=1 --duration="${SECONDS_EACH:-5}" --header "Cookie: $cookies" \
        --header 'Accept: text/html' "https://${site[$1]}/" > "$dir/h2load.log"
    grep -Eq '^status codes: [1-9][0-9]* 2xx, 0 3xx, 0 4xx, 0 5xx' "$dir/h2load.log" || { cat "$dir/h2load.log" >&2; return 1; }
    grep -oP '^finished in .*, \K[0-9.]+(?= req/s)' "$dir/h2load.log"
}
for connections in new kept; do
    figures=$dir/figures.$connections
    for _ in $(seq "${PAIRS:-5}"); do
        alone=$(measure "${connections}_alone")
        checked=$(measure "${connections}_checked")
        awk -v alone="$alone" -v checked="$checked" 'BEGIN { print alone, checked, checked / alone }' >> "$figures"
    done
    printf '%4s connections to the application: nginx alone %.0f requests/s, with the node %.0f; in each pair %.2f of the rate\n' \
        "$connections" "$(median 1 "$figures")" "$(median 2 "$figures")" "$(median 3 "$figures")"
done
