"""PostgreSQL with the LDAP recipe, and its own client programs."""

import sign_ins
from host import SCRATCH, Daemon, attempt, run, wait_until, write
from installation import (
    AS_NOBODY,
    add_ldap_application,
    configure_ldap_library,
    folder_of_nobody,
    install,
)
from recipes import adapt, block

BIN = "/usr/lib/postgresql/15/bin"
HOME = SCRATCH / "postgresql"


def users_connect(cluster, directory):
    add_ldap_application(cluster, "PostgreSQL")
    start(directory)
    tom, pia = sign_ins.new_users(cluster)
    create_group, create_user = block("PostgreSQL", "sql").splitlines()
    statements = [create_group, *(create_user.replace(" jo ", f" {user.name} ") for user in (tom, pia))]
    # With nothing to dump, pg_dump does not notice that its workers cannot connect.
    statements.append("CREATE TABLE orders AS SELECT 1 AS id; GRANT SELECT ON orders TO staff")
    for statement in statements:
        run(f"{BIN}/psql", "-X", "-h", HOME, "-U", "postgres", "-c", statement)

    sign_ins.passcode_works_for_one_sign_in("PostgreSQL", tom, log_in)
    done = client(tom, tom.with_passcode(), "pg_dump", "--jobs=2", "--format=directory", "--file=dump")
    assert done.returncode == 0, done
    print("  PostgreSQL: the connections of pg_dump --jobs share one passcode")
    sign_ins.slow_push_delays_no_other_user("PostgreSQL", pia, tom, log_in)


def start(directory):
    install("postgresql")
    configure_ldap_library()
    data = folder_of_nobody(HOME.name) / "data"
    run(*AS_NOBODY, f"{BIN}/initdb", "--no-sync", "--no-locale", "--encoding=UTF8", "--username=postgres", data)
    run("install", "-o", "nobody", "-m", "600", "server.pem", "server.key", data)
    write(data / "pg_hba.conf", "local all postgres trust\n" + adapt(block("PostgreSQL", "pg-hba"), directory))
    tls = ["--ssl=on", "--ssl_cert_file=server.pem", "--ssl_key_file=server.key"]
    Daemon("postgresql", [*AS_NOBODY, f"{BIN}/postgres", "-D", data, "-k", HOME, *tls], ("127.0.0.1", 5432))
    wait_until("PostgreSQL is ready", lambda: attempt(f"{BIN}/pg_isready", "-h", HOME).returncode == 0)
    print("PostgreSQL runs")


def client(person, typed, program, *arguments):
    return attempt(f"{BIN}/{program}", "-h", "127.0.0.1", "-U", person.name, "-d", "postgres", *arguments,
                   env={"PGPASSWORD": typed})


def log_in(person, typed):
    done = client(person, typed, "psql", "-XAt", "-c", "SELECT current_user")
    is_allowed = done.stdout.strip() == person.name
    assert is_allowed or "LDAP authentication failed" in done.stderr, done
    return is_allowed
