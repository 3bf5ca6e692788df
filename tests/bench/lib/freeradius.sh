# A FreeRADIUS of its own, in a directory of its own, for the scripts that compare with it.
#
#   freeradius_configure DIR PORT SECRET SHAPE    writes DIR/raddb; a users file goes to DIR/raddb/users
#   freeradius_start DIR PORT                     starts it and waits until it answers
#   freeradius_stop                               stops all that freeradius_start started
#
# The server is the leanest that does the job: one virtual server, only the modules it uses, no logging
# of logins, no delay of rejects. Shapes:
#
#   totp       rlm_totp alone. In Debian's 3.2.1 it keeps no record of used passcodes, so that one is
#              accepted as often as it comes within its 30 seconds.
#   totp-once  rlm_totp, then rlm_cache (red-black tree in process memory) to refuse a passcode that was
#              accepted before: the nearest to what Watchword does. It holds for one process only, is
#              lost when that ends, and two copies at the same moment can both pass, since looking up
#              and inserting are two steps.
#   directory  `password,passcode`: as `ldap` and then `totp-once`, by LDAPS with the CA in CERTIFICATE_FILE. The search's
#              filter requires membership of ALLOWED_GROUP, so that check costs no further request.
#   pap        passwords in the users file.
#   ldap       rlm_ldap: search and bind at the LDAP server on port LDAP_PORT.
#   proxy      asks the RADIUS server on port TARGET_PORT, with the same secret.
#   mschap     MS-CHAPv2 by NT hashes in the users file.
#   ttls       EAP-TTLS with PAP, and passwords in the users file. It shows CERTIFICATE_FILE, whose key is in KEY_FILE.
#
# With STORE=postgresql (freeradius_choose_store), totp-once and directory note used passcodes in one conditional UPDATE instead. That
# gives Watchword's guarantee: it accepts one of several simultaneous copies, and still refuses the passcode after a crash.
#
# Replies carry a Message-Authenticator, as Watchword's always do.
# shellcheck shell=bash

FREERADIUS_PIDS=()

# freeradius_ldap URL FILTER [MORE]: prints the configuration of rlm_ldap.
freeradius_ldap() {
    cat <<CONF

    ldap {
        server = '$1'
        base_dn = 'ou=people,dc=example,dc=org'${3:-}
        user {
            base_dn = "\${..base_dn}"
            filter = "$2"
        }
        options {
            chase_referrals = no
        }
        pool {
            start = $(freeradius_threads)
            min = $(freeradius_threads)
            max = 32
            spare = 0
            uses = 0
            lifetime = 0
            idle_timeout = 0
        }
    }
CONF
}

# Prints the configuration of rlm_sql, with a connection for each thread.
freeradius_sql() {
    cat <<CONF

    always replayed {
        rcode = reject
    }
    sql {
        driver = "rlm_sql_postgresql"
        radius_db = "dbname=postgres host=$POSTGRESQL user=postgres"
        pool {
            start = $(freeradius_threads)
            min = $(freeradius_threads)
            max = $(freeradius_threads)
            spare = 0
            idle_timeout = 0
        }
    }
CONF
}

# Threads that wait for commits share a sync, so more of them are faster.
freeradius_threads() {
    local usual=4
    [ -z "${POSTGRESQL:-}" ] || usual=16
    echo "${FREERADIUS_THREADS:-$usual}"
}

# freeradius_choose_store USERS.CSV NODES: starts what STORE names, as a match for so many nodes. Sets `freeradius`, its name in reports.
freeradius_choose_store() {
    local standby=''
    case ${STORE:-memory} in
    memory) freeradius=FreeRADIUS; return ;;
    postgresql) freeradius='FreeRADIUS + PostgreSQL' ;;
    *) fail "STORE is postgresql or memory, not $STORE" ;;
    esac
    [ "$2" = 1 ] || standby=standby
    postgresql_start "$standby"
    # Half-empty pages let an update stay in its page.
    sql --command 'CREATE TABLE tokens (name text PRIMARY KEY, step bigint NOT NULL DEFAULT 0) WITH (fillfactor = 50)'
    tail -n +2 "$1" | cut -d , -f 1 | sql --command 'COPY tokens (name) FROM STDIN' --command ANALYZE --command CHECKPOINT
}

freeradius_configure() {
    local dir=$1 port=$2 secret=$3 shape=$4 once='' bind='' modules='' authorize='' authenticate='' home='' inner='' first=''
    mkdir -p "$dir/raddb"
    case $shape in
    totp | totp-once | directory)
        if [ "$shape" != totp ]; then
            # rlm_cache says `ok` for an entry that was there and `updated` for a new one.
            once='
            used_passcode {
                ok = reject
                updated = 1
            }
            ok'
        fi
        if [ "$shape" = directory ]; then
            bind='
            ldap {
                ok = 1
            }'
        fi
        modules='
    totp {
    }
    cache used_passcode {
        driver = "rlm_cache_rbtree"
        # The step and not the passcode, of which one in a million is the same in the next step; %l is
        # when the request arrived, and rlm_totp accepts the current step only.
        key = "%{User-Name} %{expr:%l / 30}"
        ttl = 60
        max_entries = 0
        add_stats = no
        update {
            &control:Tmp-Integer-0 := 1
        }
    }'
        if [ -n "${POSTGRESQL:-}" ]; then
            once="
            if (\"%{sql:UPDATE tokens SET step = %{expr:%l / 30} WHERE name = '%{User-Name}' AND step < %{expr:%l / 30}}\" != 1) {
                replayed
            }
            ok"
            modules+=$(freeradius_sql)
            first='
    expr
    sql'
        fi
        authorize='
        files
        update request {
            &TOTP-Password := "%{User-Password}"
        }
        update control {
            &Auth-Type := totp
        }'
        authenticate="
        Auth-Type totp {$bind
            totp {
                ok = 1
            }$once
        }"
        if [ "$shape" = directory ]; then
            modules+="$(freeradius_ldap "ldaps://127.0.0.1:$LDAP_PORT" "(&(uid=%{User-Name})(memberOf=$ALLOWED_GROUP))" "
        identity = '$reader'
        password = reader
        tls {
            ca_file = $CERTIFICATE_FILE
            require_cert = demand
        }")
    always reject {
        rcode = reject
    }"
            # shellcheck disable=SC2016 # the end of a regular expression
            authorize='
        if (&User-Password !~ /^(.*),([0-9]{6})$/) {
            reject
        }
        update {
            &User-Password := "%{1}"
            &TOTP-Password := "%{2}"
            &control:Auth-Type := totp
        }
        files
        ldap {
            notfound = reject
        }'
        fi
        ;;
    pap)
        modules='
    pap {
    }'
        authorize='
        files
        pap'
        authenticate='
        Auth-Type PAP {
            pap
        }'
        ;;
    ldap)
        modules=$(freeradius_ldap "ldap://127.0.0.1:$LDAP_PORT" '(uid=%{%{Stripped-User-Name}:-%{User-Name}})')
        authorize='
        ldap
        update control {
            &Auth-Type := ldap
        }'
        authenticate='
        Auth-Type ldap {
            ldap
        }'
        ;;
    proxy)
        home="
home_server target {
    type = auth
    ipaddr = 127.0.0.1
    port = $TARGET_PORT
    secret = $secret
    response_window = 5
    status_check = none
}
home_server_pool targets {
    type = fail-over
    home_server = target
}
realm target {
    auth_pool = targets
    nostrip
}"
        authorize='
        update control {
            &Proxy-To-Realm := target
        }'
        ;;
    mschap)
        modules='
    mschap {
        use_mppe = yes
        require_encryption = yes
        require_strong = yes
    }'
        authorize='
        files
        mschap'
        authenticate='
        Auth-Type MS-CHAP {
            mschap
        }'
        ;;
    ttls)
        modules="
    pap {
    }
    eap {
        default_eap_type = ttls
        max_sessions = 65536
        tls-config common {
            certificate_file = $CERTIFICATE_FILE
            private_key_file = $KEY_FILE
            # The file has the whole chain. Otherwise OpenSSL would build it anew for each handshake.
            auto_chain = no
            fragment_size = 1400
            ecdh_curve = \"\"
            tls_min_version = \"1.2\"
            tls_max_version = \"1.2\"
        }
        ttls {
            tls = common
            virtual_server = inner
        }
    }"
        authorize='
        eap'
        authenticate='
        eap'
        inner='
server inner {
    authorize {
        files
        pap
    }
    authenticate {
        Auth-Type PAP {
            pap
        }
    }
}'
        ;;
    *)
        echo "unknown shape $shape" >&2
        return 2
        ;;
    esac
    cat > "$dir/raddb/radiusd.conf" <<CONF
prefix = /usr
libdir = /usr/lib/freeradius
name = bench
logdir = $dir
run_dir = $dir
raddbdir = $dir/raddb
pidfile = $dir/radiusd.pid
max_request_time = 30
# One identifier of one port is one request, so this bounds nothing but memory.
cleanup_delay = 2
max_requests = 65536
hostname_lookups = no
proxy_requests = $([ "$shape" = proxy ] && echo yes || echo no)
$home
log {
    destination = stdout
    auth = no
}
security {
    max_attributes = 200
    reject_delay = 0
    status_server = no
}
thread pool {
    start_servers = $(freeradius_threads)
    max_servers = $(freeradius_threads)
    min_spare_servers = 1
    max_spare_servers = $(freeradius_threads)
    max_requests_per_server = 0
    max_queue_size = 65536
}
client bench {
    ipaddr = 127.0.0.1
    secret = $secret
}
modules {
    files {
        usersfile = $dir/raddb/users
    }
    expr {
    }
    always ok {
        rcode = ok
    }$modules
}
instantiate {$first
}
server bench {
    listen {
        type = auth
        ipaddr = 127.0.0.1
        port = $port
        # The most that Linux grants, so that a burst of 256 does not overflow it.
        recv_buff = $(cat /proc/sys/net/core/rmem_max)
    }
    authorize {$authorize
    }
    authenticate {$authenticate
    }
    post-auth {
        update reply {
            &Message-Authenticator := 0x00
        }
        Post-Auth-Type REJECT {
            update reply {
                &Message-Authenticator := 0x00
            }
        }
    }
}$inner
CONF
}

freeradius_start() {
    local dir=$1 port=$2
    : > "$dir/freeradius.log"
    freeradius -f -l stdout -d "$dir/raddb" > "$dir/freeradius.log" 2>&1 &
    FREERADIUS_PID=$!
    FREERADIUS_PIDS+=("$FREERADIUS_PID")
    # It says so when it is ready, or ends; both end the file's growth.
    until grep -q 'Ready to process requests' "$dir/freeradius.log"; do
        if ! kill -0 "$FREERADIUS_PID" 2> /dev/null; then
            echo "freeradius did not start:" >&2
            grep -v Info: "$dir/freeradius.log" >&2
            return 1
        fi
        sleep 0.1
    done
}

freeradius_stop() {
    local pid
    for pid in "${FREERADIUS_PIDS[@]}"; do
        kill "$pid" 2> /dev/null || true
        wait "$pid" 2> /dev/null || true
    done
    FREERADIUS_PIDS=()
}
