"""A browser without scripts: it keeps cookies, follows redirects and submits forms."""

from html.parser import HTMLParser
from urllib.parse import urljoin

import requests
from host import AUTHORITY, DEADLINE


class Forms(HTMLParser):
    """`found` has the action of each form on a page, with the fields that a browser would send."""

    def __init__(self, page):
        super().__init__()
        self.found = []
        self.feed(page)

    def handle_starttag(self, tag, attrs):
        attributes = dict(attrs)
        if tag == "form":
            self.found.append((attributes.get("action", ""), {}))
        elif tag == "input" and self.found and "name" in attributes and attributes.get("type") != "checkbox":
            self.found[-1][1][attributes["name"]] = attributes.get("value", "")


class Browser:
    """`page` is the latest response."""

    def __init__(self):
        self.session = requests.Session()
        self.session.trust_env = False
        self.session.verify = AUTHORITY
        self.session.headers.update({"Accept": "text/html", "Sec-Fetch-Site": "same-origin"})

    def open(self, url, fields=None):
        if fields is None:
            self.page = self.session.get(url, timeout=DEADLINE)
        else:
            self.page = self.session.post(url, fields, headers={"Referer": self.page.url}, timeout=DEADLINE)
        assert self.page.status_code < 500, self.page.text
        refresh = self.page.headers.get("Refresh", "")
        if refresh.startswith("0;url="):
            self.open(urljoin(self.page.url, refresh.removeprefix("0;url=")))

    def form_with(self, *names):
        forms = Forms(self.page.text).found
        return next((form for form in forms if form[1].keys() >= set(names)), None)

    def submit(self, **typed):
        """Submits the first form that has these fields."""
        form = self.form_with(*typed)
        assert form, f"{self.page.url} has no form with {list(typed)}: {self.page.text}"
        action, fields = form
        self.open(urljoin(self.page.url, action), fields | typed)
