"""privacyIDEA itself, from PyPI, with the same people as the nodes and a phone for its pushes."""

import base64
import logging
import os
import sys
import threading
from datetime import datetime, timezone
from pathlib import Path

from host import ROOT, SCRATCH, write
from nodes import SMS_URL

sys.path.insert(0, str(ROOT / "target/peers/privacyidea"))

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from privacyidea.app import create_app
from privacyidea.lib.auth import create_db_admin
from privacyidea.models import db
from werkzeug.serving import make_server


class PrivacyIdea:
    url = "http://127.0.0.1:5001"

    def __init__(self, people):
        Path("enckey").write_bytes(os.urandom(96))
        settings = dict(SQLALCHEMY_DATABASE_URI=f"sqlite:///{SCRATCH}/pi.sqlite", SECRET_KEY=os.urandom(16).hex(),
                        PI_PEPPER="pepper", PI_ENCFILE=f"{SCRATCH}/enckey", PI_LOGFILE=f"{SCRATCH}/privacyidea.log",
                        PI_AUDIT_NO_SIGN=True, PI_NO_RESPONSE_SIGN=True)
        config = write("pi.cfg", "".join(f"{name} = {value!r}\n" for name, value in settings.items()))
        self.app = app = create_app(config_name="production", config_file=config, silent=True)
        # The test fails after a minute without output, and this setup takes longer on a busy machine.
        print("    privacyIDEA started")
        with app.app_context():
            db.create_all()
            print("    privacyIDEA created its database")
            create_db_admin("admin", password="admin")
        self.client, self.headers = app.test_client(), {}
        self.headers = {"Authorization": self.post("/auth", username="admin", password="admin")["result"]["value"]["token"]}
        users = "".join(f"{name}:x:{number}:{number}::/:/bin/false\n" for number, name in enumerate(people, 1000))
        self.post("/resolver/people", type="passwdresolver", fileName=write("people", users))
        self.post("/realm/corp", resolvers="people")
        self.post("/smsgateway", name="sms", module="privacyidea.lib.smsprovider.HttpSMSProvider.HttpSMSProvider",
                  **{"option.URL": SMS_URL, "option.HTTP_METHOD": "POST", "option.text": "{otp}"})
        self.post("/system/setConfig", **{"sms.identifier": "sms"})
        self.post("/policy/ask", scope="authentication", action="challenge_response=hotp, preferred_client_mode=poll interactive")
        self.post("/policy/push", scope="enrollment",
                  action=f"push_firebase_configuration=poll only, push_registration_url={self.url}/ttype/push")
        for person in people.values():
            self.enrol(person)
        logging.getLogger("werkzeug").setLevel(logging.ERROR)
        threading.Thread(target=make_server("127.0.0.1", 5001, app).serve_forever, daemon=True).start()

    def post(self, path, **form):
        answer = self.client.post(path, data=form, headers=self.headers).json
        assert answer["result"]["status"], (path, answer)
        print(f"    privacyIDEA accepted {path}")
        return answer

    def enrol(self, person):
        if "token" in person.methods:
            self.post("/token/init", type="hotp", otpkey=person.key.hex(), user=person.name)
        if "sms" in person.methods:
            self.post("/token/init", type="sms", genkey=1, phone="+493022730000", user=person.name)
        if "app" in person.methods:
            token = self.post("/token/init", type="push", genkey=1, user=person.name)["detail"]
            self.serial, self.key = token["serial"], rsa.generate_private_key(65537, 2048)
            public = self.key.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
            self.post("/ttype/push", serial=self.serial, enrollment_credential=token["enrollment_credential"],
                      fbtoken="none", pubkey=base64.urlsafe_b64encode(public).decode())

    def signed(self, text):
        return base64.b32encode(self.key.sign(text.encode(), padding.PKCS1v15(), hashes.SHA256())).decode()

    def answer(self, suffix, **form):
        now = datetime.now(timezone.utc).isoformat()
        query = dict(serial=self.serial, timestamp=now, signature=self.signed(f"{self.serial}|{now}"))
        nonce = self.client.get("/ttype/push", query_string=query).json["result"]["value"][-1]["nonce"]
        signature = self.signed(f"{nonce}|{self.serial}{suffix}")
        assert self.post("/ttype/push", serial=self.serial, signature=signature, **form)["result"]["value"]

    def approve(self, _person, _shown):
        self.answer("")

    def decline(self, _person):
        self.answer("|decline", decline=1)
