"""What every recipe must do with passcodes and push notifications.

`log_in(person, typed)` starts a new session, and returns whether the application allows it.
"""

import time
from concurrent.futures import ThreadPoolExecutor

from host import wait_until

from cluster import Person

# In seconds: the `--burst` of the recipes, and how long a user looks for the phone.
BURST, SLOW_APPROVAL = 5, 25


def outlast_burst():
    time.sleep(BURST + 1)


def assert_denied(person, reason, sign_in):
    """Checks that Watchword denied the sign-in for this reason, and not the application for one of its own."""
    def count():
        return sum(record["reason"] == reason for record in person.attempts())

    before = count()
    assert not sign_in(), f"{person.name} is allowed, instead of: {reason}"
    wait_until(f"the sign-in log of {person.name} shows: {reason}", lambda: count() > before)


def passcode_works_for_one_sign_in(what, person, log_in):
    """`person` must have no app, or the password alone would send a push notification."""
    typed = person.with_passcode()
    assert log_in(person, typed), person.attempts()
    assert_denied(person, "no passcode given", lambda: log_in(person, person.password))
    outlast_burst()
    assert_denied(person, "passcode used already", lambda: log_in(person, typed))
    assert log_in(person, person.with_passcode()), person.attempts()
    print(f"  {what}: a passcode is allowed; the password alone and the used passcode are denied")


def slow_push_delays_no_other_user(what, slow, other, log_in):
    with ThreadPoolExecutor() as pool:
        pending = pool.submit(log_in, slow, slow.password)
        wait_until("the push notification arrives", lambda: pending.done() or slow.questions("1s"))
        approval = time.monotonic() + SLOW_APPROVAL
        assert log_in(other, other.with_passcode()), other.attempts()
        assert slow.questions(), f"{other.name} had to wait until the push notification expired"
        time.sleep(max(0, approval - time.monotonic()))
        assert not pending.done(), f"the sign-in ended before the approval: {pending.result()}"
        slow.phone("approve")
        assert pending.result(), slow.attempts()
    assert not slow.questions(), "one sign-in sent a second push notification"
    print(f"  {what}: a push approved after {SLOW_APPROVAL} s is allowed, and another user signs in meanwhile")
    outlast_burst()
    assert not slow.answers("decline", lambda: log_in(slow, slow.password))
    print(f"  {what}: the next sign-in sends a new push, and is denied when the user declines")


def new_users(cluster):
    """Returns a user with only a token, and one who also has the app."""
    return Person(cluster, "tom", app=False), Person(cluster, "pia")


def give_local_passwords(cluster, *users):
    """By default, RADIUS and web applications ask a user's source, and a user who is not synced has none but Watchword."""
    if not cluster.directory.synchronised_unit:
        for user in users:
            cluster.cli("user", "edit", user.name, "--password", input=f"{user.password}\n")
    cluster.settle()
