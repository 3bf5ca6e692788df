"""JupyterHub with the OpenID Connect recipe."""

import os
import re

import single_sign_on
from form_browser import Browser
from host import AUTHORITY, Daemon, attempt, wait_until, write
from installation import PEERS

URL = "https://hub.example.org/hub"


def users_sign_in_to_the_hub(cluster, _directory):
    start(single_sign_on.set_up(cluster, "JupyterHub", "hub.example.org"))
    single_sign_on.users_sign_in("JupyterHub", cluster, begin, signed_in_user)


def start(recipe):
    config = write("jupyterhub_config.py", f"""c.JupyterHub.ip = "127.0.0.1"
c.JupyterHub.data_files_path = "{PEERS}/jupyterhub/share/jupyterhub"
{recipe}""")
    env = ["env", f"PYTHONPATH={PEERS}/jupyterhub", f"SSL_CERT_FILE={AUTHORITY}",
           f"PATH={PEERS}/jupyterhub-proxy/node_modules/.bin:{os.environ['PATH']}"]
    # Without the system's packages, whose pycurl would use another trust store.
    Daemon("jupyterhub", [*env, "/usr/bin/python3", "-S", "-m", "jupyterhub", "-f", config], ("127.0.0.1", 8000))
    wait_until("the hub is ready", lambda: attempt("curl", "-f", "127.0.0.1:8000/hub/health").returncode == 0)
    print("JupyterHub runs")


def begin():
    browser = Browser()
    # Where the button "Sign in with Watchword" leads. The home page starts no notebook server.
    browser.open(f"{URL}/oauth_login?next=/hub/home")
    return browser


def signed_in_user(browser):
    browser.open(f"{URL}/home")
    if browser.page.url.startswith(f"{URL}/login"):
        return None
    return re.search(r'user: "(\w+)"', browser.page.text)[1]
