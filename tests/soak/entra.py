"""Plays Microsoft Entra: publishes a signing key, and signs the hints with which it sends users to the nodes."""

import json
import time
import uuid
from pathlib import Path

import jwt
from cryptography.hazmat.primitives.asymmetric import rsa
from host import SCRATCH

CLOUD = "https://127.0.0.1:9444"
# nginx serves this folder at that URL.
DOCUMENTS = SCRATCH / "cloud"
TENANT, APP_ID = "aaaabbbb-0000-cccc-1111-dddd2222eeee", "00001111-aaaa-2222-bbbb-3333cccc4444"


def publish(path, document):
    file = Path(DOCUMENTS, path)
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(document))


class Entra:
    def __init__(self, client_id):
        self.client_id, self.key = client_id, rsa.generate_private_key(65537, 2048)
        issuer = f"{CLOUD}/{{tenantid}}/v2.0"
        key = json.loads(jwt.algorithms.RSAAlgorithm.to_jwk(self.key.public_key()))
        publish("common/v2.0/.well-known/openid-configuration", {"issuer": issuer, "jwks_uri": f"{CLOUD}/keys"})
        publish("keys", {"keys": [key | {"kid": "first", "use": "sig", "issuer": issuer}]})

    def request(self, user):
        """The form that a browser posts to the nodes after Entra has checked the password."""
        now = int(time.time())
        hint = {"ver": "2.0", "iss": f"{CLOUD}/{TENANT}/v2.0", "aud": APP_ID, "tid": TENANT, "sub": user.name, "upn": user.upn,
                "oid": str(uuid.uuid5(uuid.NAMESPACE_X500, user.dn)), "iat": now - 300, "nbf": now - 300, "exp": now - 1}
        claims = {"acr": {"essential": True, "values": ["possessionorinherence"]}, "amr": {"essential": True, "values": ["otp"]}}
        return {"scope": "openid", "response_type": "id_token", "response_mode": "form_post", "client_id": self.client_id,
                "redirect_uri": f"{CLOUD}/common/federation/externalauthprovider", "nonce": str(uuid.uuid4()),
                "id_token_hint": jwt.encode(hint, self.key, "RS256", {"kid": "first"}), "claims": json.dumps({"id_token": claims})}
