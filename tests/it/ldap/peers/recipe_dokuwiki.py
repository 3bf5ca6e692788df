"""DokuWiki with the LDAP recipe. Only users who are signed in can read its pages."""

import os
import signal
from pathlib import Path

import sign_ins
from form_browser import Browser
from host import DEADLINE, Daemon, run, write
from installation import PEERS, add_ldap_application, configure_ldap_library, install
from recipes import adapt, block

URL = "http://127.0.0.1:8080/doku.php"
FAKETIME = "/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1"


def users_sign_in_and_stay_signed_in(cluster, directory):
    add_ldap_application(cluster, "DokuWiki")
    configure(directory)
    php = start("+0")
    tom, pia = sign_ins.new_users(cluster)
    sign_ins.passcode_works_for_one_sign_in("DokuWiki", tom, log_in)
    sign_ins.slow_push_delays_no_other_user("DokuWiki", pia, tom, log_in)

    browser = sign_in(tom, tom.with_passcode())
    sign_ins.outlast_burst()
    assert can_read(browser), tom.attempts()
    for hours, is_signed_in in [(7, True), (9, False)]:
        stop(php)
        php = start(f"+{hours}h")
        assert can_read(browser) == is_signed_in, (hours, tom.attempts())
    print("  DokuWiki: a session with a passcode opens further pages after 7 hours, and not after 9")


def configure(directory):
    install("dokuwiki")
    configure_ldap_library()
    run("mount", "-t", "tmpfs", "tmpfs", "/var/lib")
    run("cp", "-a", PEERS / "dokuwiki/var/lib/dokuwiki", "/var/lib")
    run("cp", "-a", PEERS / "dokuwiki/etc/dokuwiki", "/etc")
    write("/etc/dokuwiki/local.php", "<?php\n" + adapt(block("DokuWiki", "php"), directory))
    write("/etc/dokuwiki/plugins.local.php", "<?php\n$plugins['authldap'] = 1;\n")
    write("/var/lib/dokuwiki/acl/acl.auth.php", "* @ALL 0\n* @user 1\n")
    for page in ("start", "plans"):
        write(f"/var/lib/dokuwiki/data/pages/{page}.txt", f"The text of {page}")
    Path("sessions").mkdir()


def start(clock_offset):
    """PHP's own web server, with several workers like any other."""
    settings = [f"extension={name}" for name in ("ldap", "xml", "ctype")]
    settings += ["display_errors=0", f"session.save_path={Path('sessions').resolve()}", "session.gc_probability=0"]
    env = ["env", "PHP_CLI_SERVER_WORKERS=4", f"LD_PRELOAD={FAKETIME}", f"FAKETIME={clock_offset}"]
    php = ["php8.2", "-n", *(f"-d{setting}" for setting in settings), "-S", "127.0.0.1:8080", "-t", "/usr/share/dokuwiki"]
    return Daemon("dokuwiki", [*env, *php], ("127.0.0.1", 8080))


def stop(php):
    # The workers end only if they get the signal, too.
    os.killpg(php.process.pid, signal.SIGINT)
    php.process.wait(DEADLINE)


def sign_in(person, typed):
    browser = Browser()
    browser.open(f"{URL}?id=start&do=login")
    browser.submit(u=person.name, p=typed)
    return browser


def log_in(person, typed):
    browser = sign_in(person, typed)
    if "Sorry, username or password was wrong" in browser.page.text:
        return False
    assert "The text of start" in browser.page.text and can_read(browser), browser.page.text
    return True


def can_read(browser):
    browser.open(f"{URL}?id=plans")
    is_shown = "The text of plans" in browser.page.text
    assert is_shown or "Permission Denied" in browser.page.text, browser.page.text
    return is_shown
