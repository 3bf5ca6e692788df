"""A browser without scripts: it keeps cookies, follows redirects and fills in the sign-in forms."""

import html
import re
from urllib.parse import urljoin

import requests
from company import CALLBACK, PASSWORD
from host import DEADLINE


def attribute(tag, name):
    found = re.search(rf'\s{name}="([^"]*)"', tag)
    return html.unescape(found[1]) if found else ""


class Form:
    def __init__(self, tag, body):
        self.id, self.action = attribute(tag, "id"), attribute(tag, "action")
        inputs = [tag for tag in re.findall(r"<input[^>]*>", body) if attribute(tag, "type") not in ("checkbox", "radio")]
        self.fields = {attribute(tag, "name"): attribute(tag, "value") for tag in inputs}


class Browser(requests.Session):
    """`url`, `page` and `forms` are those of the latest page. It does not follow a redirect to the applications' callback."""

    def open(self, url, form=None):
        self.url = url
        while not self.url.startswith(CALLBACK):
            headers = {"Accept": "text/html", "Sec-Fetch-Site": "same-origin"}
            self.page = self.request("GET" if form is None else "POST", self.url, data=form, headers=headers,
                                     allow_redirects=False, timeout=DEADLINE)
            self.page.raise_for_status()
            self.forms = [Form(*parts) for parts in re.findall(r"(<form[^>]*>)(.*?)</form>", self.page.text, re.DOTALL)]
            further = self.page.headers.get("Location") or self.page.headers.get("Refresh", "").removeprefix("0;url=")
            if not further:
                return
            self.url, form = urljoin(self.url, further), None

    def fill(self, field, **typed):
        form = next((form for form in self.forms if field in form.fields), None)
        assert form, f"{self.url} has no field {field}"
        self.open(urljoin(self.url, form.action), form.fields | typed)

    def submit(self, action):
        form = next((form for form in self.forms if form.action.endswith(action)), None)
        assert form, f"{self.url} has no form for {action}: {self.page.text}"
        self.open(urljoin(self.url, form.action), form.fields)

    def reply(self):
        """The fields that the page's script would post to the application."""
        return next(form.fields for form in self.forms if form.id == "reply")

    def enter_password(self, url, user):
        self.open(url)
        self.fill("password", username=user.name, password=PASSWORD)

    def sign_in(self, url, user):
        self.enter_password(url, user)
        self.fill("answer", answer=user.passcode())
