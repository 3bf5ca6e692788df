"""Creates privacyIDEA's tables, and a user with an HOTP token for each line of USERS.CSV.

    privacyidea_users.py USERS.CSV     from `watchword bench users`; PRIVACYIDEA_CONFIGFILE names the configuration
"""

import base64
import csv
import sys
from pathlib import Path

from privacyidea.app import create_app
from privacyidea.lib.realm import set_default_realm, set_realm
from privacyidea.lib.resolver import save_resolver
from privacyidea.lib.token import init_token
from privacyidea.lib.user import User
from privacyidea.models import db

users_file = Path(sys.argv[1])
users = list(csv.DictReader(users_file.read_text().splitlines()))
passwd = users_file.with_suffix(".passwd")
passwd.write_text("".join(f"{user['username']}:x:{uid}:{uid}::/:/bin/false\n" for uid, user in enumerate(users, 1000)))

with create_app(config_name="production", silent=True).app_context():
    db.create_all()
    save_resolver({"resolver": "bench", "type": "passwdresolver", "fileName": str(passwd)})
    set_realm("bench", [{"name": "bench"}])
    set_default_realm("bench")
    for user in users:
        key = base64.b32decode(user["hotp_key"])
        # An encrypted PIN is compared without a password hash, even an empty one.
        token = {"type": "hotp", "otpkey": key.hex(), "pin": "", "encryptpin": True}
        init_token(token, User(user["username"], "bench"))
