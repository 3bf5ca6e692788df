"""What a reader of a recipe does first: installs the packages, and adds the application to Watchword."""

import os
from pathlib import Path

from host import BALANCER, ROOT, SCRATCH, run
from recipes import adapt, block

PEERS = ROOT / "target/peers"
AS_NOBODY = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]


def prepare(cluster):
    """Removes the settings of the other checks, so that only the recipe's own lines can make it work."""
    for name in ("wiki", "vpn"):
        cluster.cli("application", "remove", name)
    del os.environ["LDAPTLS_CACERT"]
    Path("bin").mkdir()
    Path("bin/watchword").symlink_to(cluster.watchword)
    os.environ.update(PATH=f"{SCRATCH}/bin:{os.environ['PATH']}:/usr/sbin", WATCHWORD_CONFIG=cluster.configs[0])
    # The applications give up root, and must still read their files.
    os.umask(0o022)


def install(folder):
    """Makes packages that tests/run has unpacked appear installed, in this mount namespace only."""
    run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={PEERS / folder}/usr:/usr", "/usr")


def folder_of_nobody(name):
    folder = SCRATCH / name
    run("install", "-d", "-o", "nobody", "-g", "nogroup", folder)
    return folder


def add_ldap_application(cluster, heading):
    run("sh", "-ec", adapt(block(heading, "sh"), cluster.directory).replace("192.0.2.30", BALANCER))
    cluster.settle()


def configure_ldap_library():
    with open("/etc/ldap/ldap.conf", "a") as settings:
        settings.write(block("LDAP library settings", "ldap-conf"))
