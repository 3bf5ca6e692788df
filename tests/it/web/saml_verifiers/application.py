"""An application that uses python3-saml at its strictest. Calls the function that its argument names with the JSON
on its input, and prints the result as JSON."""

import json
import sys
from urllib.parse import urlsplit

from onelogin.saml2.auth import OneLogin_Saml2_Auth
from onelogin.saml2.idp_metadata_parser import OneLogin_Saml2_IdPMetadataParser
from onelogin.saml2.settings import OneLogin_Saml2_Settings
from onelogin.saml2.xml_utils import OneLogin_Saml2_XML


def own_settings(site):
    return {
        "strict": True,
        "sp": {"entityId": site, "assertionConsumerService": {"url": site + "/acs"}},
        "security": {
            "wantMessagesSigned": True,
            "wantAssertionsSigned": True,
            "rejectDeprecatedAlgorithm": True,
            # By default, it asks for exactly PasswordProtectedTransport.
            "failOnAuthnContextMismatch": True,
            "allowSingleLabelDomains": True,
        },
    }


def library(site, metadata, form, **more):
    settings = {**own_settings(site), "idp": OneLogin_Saml2_IdPMetadataParser.parse(metadata)["idp"]}
    page = {"https": "on", "http_host": urlsplit(site).netloc, "script_name": "/acs", "post_data": form}
    return OneLogin_Saml2_Auth({**page, **more}, settings)


def own_metadata(site):
    return OneLogin_Saml2_Settings(own_settings(site), sp_validation_only=True).get_sp_metadata()


def check_schema(site, metadata):
    result = OneLogin_Saml2_XML.validate_xml(metadata.encode(), "saml-schema-metadata-2.0.xsd", debug=True)
    return result if isinstance(result, str) else "valid"


def request(site, metadata, options):
    auth = library(site, metadata, {})
    return {"url": auth.login(site + "/page?a=1&b=ü", **options), "id": auth.get_last_request_id()}


def consume(site, metadata, response, request_id):
    auth = library(site, metadata, {"SAMLResponse": response})
    auth.process_response(request_id)
    error = None if auth.is_authenticated() else str(auth.get_last_error_reason())
    return {"error": error, "name_id": auth.get_nameid(), "attributes": auth.get_attributes()}


def logout_request(site, metadata, session_index):
    auth = library(site, metadata, {})
    url = auth.logout(site + "/page?a=1&b=ü", name_id="anybody", session_index=session_index)
    return {"url": url, "id": auth.get_last_request_id()}


def consume_logout(site, metadata, query, request_id):
    auth = library(site, metadata, {}, script_name="/slo", get_data=query)
    auth.process_slo(request_id=request_id)
    return auth.get_errors()


print(json.dumps(globals()[sys.argv[1]](**json.load(sys.stdin.buffer))))
