"""A small Django site with the OpenID Connect recipe for django-allauth."""

import single_sign_on
from form_browser import Browser
from host import AUTHORITY, SCRATCH, Daemon, run, write
from installation import PEERS

URL = "https://shop.example.org"
# A project that already uses allauth, behind a reverse proxy.
SETTINGS = """SECRET_KEY = "of-the-tests"
ALLOWED_HOSTS = ["shop.example.org"]
SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")
ROOT_URLCONF = "shop_urls"
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "shop.sqlite"}}
INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions",
                  "django.contrib.messages", "allauth", "allauth.account"]
MIDDLEWARE = ["django.contrib.sessions.middleware.SessionMiddleware", "django.middleware.csrf.CsrfViewMiddleware",
              "django.contrib.auth.middleware.AuthenticationMiddleware",
              "django.contrib.messages.middleware.MessageMiddleware", "allauth.account.middleware.AccountMiddleware"]
AUTHENTICATION_BACKENDS = ["allauth.account.auth_backends.AuthenticationBackend"]
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True,
              "OPTIONS": {"context_processors": ["django.template.context_processors.request"]}}]
"""
URLS = """from django.http import HttpResponse
from django.urls import include, path

urlpatterns = [path("accounts/profile/", lambda request: HttpResponse(request.user.username)),
               path("accounts/", include("allauth.urls"))]
"""


def users_sign_in_to_the_site(cluster, _directory):
    start(single_sign_on.set_up(cluster, "django-allauth", "shop.example.org"))
    browser = Browser()
    browser.open(f"{URL}/accounts/login/")
    assert "Watchword" in browser.page.text and not browser.form_with("password"), browser.page.text
    single_sign_on.users_sign_in("django-allauth", cluster, begin, signed_in_user)


def start(recipe):
    write("shop_settings.py", SETTINGS + recipe)
    write("shop_urls.py", URLS)
    django = ["env", f"PYTHONPATH={PEERS}/django:{SCRATCH}", "DJANGO_SETTINGS_MODULE=shop_settings",
              f"REQUESTS_CA_BUNDLE={AUTHORITY}", "/usr/bin/python3", "-S", "-m", "django"]
    run(*django, "migrate")
    Daemon("django", [*django, "runserver", "--noreload", "127.0.0.1:8000"], ("127.0.0.1", 8000))
    print("Django runs")


def begin():
    browser = Browser()
    browser.open(f"{URL}/accounts/oidc/watchword/login/")
    browser.submit()
    return browser


def signed_in_user(browser):
    browser.open(f"{URL}/accounts/profile/")
    browser.page.raise_for_status()
    return browser.page.text
