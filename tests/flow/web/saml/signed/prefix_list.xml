<p:AuthnRequest xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol" xmlns="urn:oasis:names:tc:SAML:2.0:assertion" xmlns:xs="http://www.w3.org/2001/XMLSchema" Version="2.0" ID="_asked" ForceAuthn="true" ProviderName="B&#252;ro &amp; &quot;Co&quot;&#9;&gt;" Destination="https://mfa.example.org/sso/saml/sign-in" IssueInstant="2026-01-01T00:00:00Z">
  <Issuer>https://wiki.example.org/<!-- a comment -->metadata</Issuer>
  <Signature xmlns="http://www.w3.org/2000/09/xmldsig#">
<SignedInfo>
<CanonicalizationMethod Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#"/>
<SignatureMethod Algorithm="http://www.w3.org/2001/04/xmldsig-more#ecdsa-sha256"/>
<Reference URI="#_asked">
<Transforms>
<Transform Algorithm="http://www.w3.org/2000/09/xmldsig#enveloped-signature"/>
<Transform Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#">
<InclusiveNamespaces xmlns="http://www.w3.org/2001/10/xml-exc-c14n#" PrefixList="xs #default"/>
</Transform>
</Transforms>
<DigestMethod Algorithm="http://www.w3.org/2001/04/xmlenc#sha512"/>
<DigestValue>0FpMvjuwBi7FXEQrG9ZTsxKwtVNFVoHfC+36rNY5IOFQR1c8UNPjfVALy5jwImAc
J+znmb1Fz0USnQc4HZANbg==</DigestValue>
</Reference>
</SignedInfo>
<SignatureValue>BNbpez/8bbu7koFOfKV+L/sbzapbdrDxJNr+zFwlnSe1xIom/2RZ4+8WN1BNyTSR
+xa+VvaWVwLYkM8xuQwIcw==</SignatureValue>
</Signature><p:Extensions><z:a xmlns:z="urn:a" xmlns:y="urn:b" y:k="1" z:k="2" k="3" xml:lang="de"><b xmlns="">1 &lt; 2&#13;<![CDATA[ > & ]]></b></z:a></p:Extensions>
  <p:NameIDPolicy AllowCreate="true"/>
</p:AuthnRequest>
