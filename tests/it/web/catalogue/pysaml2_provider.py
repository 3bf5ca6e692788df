"""A service provider of pysaml2 with its default settings.

Usage: pysaml2_provider.py ACS_URL (metadata | request IDP_FILE | consume IDP_FILE REQUEST_ID RESPONSE). It prints JSON.
"""
import json
import sys

from saml2 import BINDING_HTTP_POST
from saml2.client import Saml2Client
from saml2.config import SPConfig
from saml2.metadata import entity_descriptor

consumer, action, *arguments = sys.argv[1:]
config = SPConfig().load({
    "entityid": f"{consumer}/metadata",
    "service": {"sp": {"endpoints": {"assertion_consumer_service": [(consumer, BINDING_HTTP_POST)]}}},
    "metadata": {"local": arguments[:1]},
})
if action == "metadata":
    answer = str(entity_descriptor(config))
elif action == "request":
    request_id, redirect = Saml2Client(config).prepare_for_authenticate()
    answer = {"id": request_id, "url": dict(redirect["headers"])["Location"]}
else:
    request_id, response = arguments[1:]
    answer = Saml2Client(config).parse_authn_request_response(response, BINDING_HTTP_POST, {request_id: "/"}).ava
print(json.dumps(answer))
