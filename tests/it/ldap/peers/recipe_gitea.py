"""Gitea with the LDAP recipe: its sign-in form, and Git over HTTP."""

import os
import tempfile

import requests
import sign_ins
from form_browser import Browser
from host import AUTHORITY, DEADLINE, Daemon, attempt, run, write
from installation import AS_NOBODY, PEERS, add_ldap_application, folder_of_nobody
from recipes import adapt, block

from cluster import Person

URL = "http://127.0.0.1:3000"
OWNER = ("owner", "a-local-password")


def users_sign_in_clone_and_push(cluster, directory):
    add_ldap_application(cluster, "Gitea")
    start(directory)
    # Only users who are signed in can see this organisation.
    api("POST", "orgs", username="company", visibility="limited")
    api("POST", "orgs/company/repos", name="code", auto_init=True)

    tom, pia = sign_ins.new_users(cluster)
    sign_ins.passcode_works_for_one_sign_in("Gitea, web", tom, log_in)
    sign_ins.passcode_works_for_one_sign_in("Gitea, git clone", Person(cluster, "carl", app=False), clone)
    sign_ins.slow_push_delays_no_other_user("Gitea, git clone", pia, tom, clone)

    api("PUT", f"repos/company/code/collaborators/{tom.name}", permission="write")
    assert git(tom, tom.with_passcode(), "clone", f"{URL}/company/code.git", "work")
    run("git", "-C", "work", "-c", "user.name=Tom", "-c", "user.email=tom@example.org", "commit", "--allow-empty", "-m", "New")
    assert git(tom, tom.with_passcode(), "-C", "work", "push"), tom.attempts()
    print("  Gitea, git push: a passcode is allowed")


def start(directory):
    home = folder_of_nobody("gitea")
    gitea = [*AS_NOBODY, "env", "-C", home, "USER=nobody", f"HOME={home}", f"GITEA_WORK_DIR={home}",
             f"PATH={PEERS}/web/bin:{os.environ['PATH']}", f"SSL_CERT_FILE={AUTHORITY}"]
    (home / "custom/conf").mkdir(parents=True)
    write(home / "custom/conf/app.ini", f"""[server]
ROOT_URL = {URL}
HTTP_ADDR = 127.0.0.1
DISABLE_SSH = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
""")
    run("chown", "-R", "nobody", home)
    run(*gitea, "gitea", "migrate")
    run(*gitea, "gitea", "admin", "user", "create", "--admin", "--username", OWNER[0], "--password", OWNER[1],
        "--email", "owner@example.org", "--must-change-password=false")
    run(*gitea, "sh", "-ec", adapt(block("Gitea", "bash"), directory))
    Daemon("gitea", [*gitea, "gitea", "web"], ("127.0.0.1", 3000))
    print("Gitea runs")


def api(method, path, **fields):
    requests.request(method, f"{URL}/api/v1/{path}", json=fields, auth=OWNER, timeout=DEADLINE).raise_for_status()


def log_in(person, typed):
    browser = Browser()
    browser.open(f"{URL}/user/login")
    browser.submit(user_name=person.name, password=typed)
    is_allowed = f"{person.name} - Dashboard" in browser.page.text
    assert is_allowed or "Username or password is incorrect" in browser.page.text, browser.page.text
    return is_allowed


def clone(person, typed):
    return git(person, typed, "clone", f"{URL}/company/code.git", tempfile.mkdtemp(dir="."))


def git(person, typed, *arguments):
    """Runs Git with a helper that stands in for its prompts."""
    helper = '!f() { echo "username=$NAME"; echo "password=$TYPED"; }; f'
    env = {"NAME": person.name, "TYPED": typed, "GIT_CONFIG_GLOBAL": "/dev/null", "GIT_CONFIG_NOSYSTEM": "1"}
    done = attempt("git", "-c", f"credential.helper={helper}", *arguments, env=env)
    assert done.returncode == 0 or "Authentication failed" in done.stderr, done
    return done.returncode == 0
