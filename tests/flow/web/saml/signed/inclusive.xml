<p:AuthnRequest xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol" xmlns="urn:oasis:names:tc:SAML:2.0:assertion" xmlns:xs="http://www.w3.org/2001/XMLSchema" Version="2.0" ID="_asked" ForceAuthn="true" ProviderName="B&#252;ro &amp; &quot;Co&quot;&#9;&gt;" Destination="https://mfa.example.org/sso/saml/sign-in" IssueInstant="2026-01-01T00:00:00Z">
  <Issuer>https://wiki.example.org/<!-- a comment -->metadata</Issuer>
  <ds:Signature xmlns:ds="http://www.w3.org/2000/09/xmldsig#">
<ds:SignedInfo>
<ds:CanonicalizationMethod Algorithm="http://www.w3.org/TR/2001/REC-xml-c14n-20010315"/>
<ds:SignatureMethod Algorithm="http://www.w3.org/2000/09/xmldsig#rsa-sha1"/>
<ds:Reference URI="#_asked">
<ds:Transforms>
<ds:Transform Algorithm="http://www.w3.org/2000/09/xmldsig#enveloped-signature"/>
</ds:Transforms>
<ds:DigestMethod Algorithm="http://www.w3.org/2000/09/xmldsig#sha1"/>
<ds:DigestValue>vXrvndgMCqgj3oB5fPeEie8LBuw=</ds:DigestValue>
</ds:Reference>
</ds:SignedInfo>
<ds:SignatureValue>XwQps3XMM01IcO1dbsQDYiUJ8m7ygfu7u0Lzm1SJLrsX/NgC7t0P6lWPShQM6zME
JQqCjqE/if21HMHmQyu85OeXL27R8LFawmXAhGMQHOIcp6PuPjB276h3XS+pYi9A
Ecw2t3SSZY0Hsx9qUcQxIpDmHaFm2aARGnh4nWWgWdXvM7pVbQO30rCOWArttgB+
1VjdAZujGbO5tnJxMDxKN/bolcyv6ltddu1kMl4E7YihyRkrjMKX71ZOvqPekn0f
sk+UAmjTT0WTdg6CwfGRJkYWtWDLnZNy1wqsw2o7QaWPOZK4QIsOllc0oL7atS7J
QV0W/C4ycSPIEj5cMkGJog==</ds:SignatureValue>
</ds:Signature><p:Extensions><z:a xmlns:z="urn:a" xmlns:y="urn:b" y:k="1" z:k="2" k="3" xml:lang="de"><b xmlns="">1 &lt; 2&#13;<![CDATA[ > & ]]></b></z:a></p:Extensions>
  <p:NameIDPolicy AllowCreate="true"/>
</p:AuthnRequest>
