<p:AuthnRequest xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol" xmlns="urn:oasis:names:tc:SAML:2.0:assertion" xmlns:xs="http://www.w3.org/2001/XMLSchema" Version="2.0" ID="_asked" ForceAuthn="true" ProviderName="B&#252;ro &amp; &quot;Co&quot;&#9;&gt;" Destination="https://mfa.example.org/sso/saml/sign-in" IssueInstant="2026-01-01T00:00:00Z">
  <Issuer>https://wiki.example.org/<!-- a comment -->metadata</Issuer>
  <ds:Signature xmlns:ds="http://www.w3.org/2000/09/xmldsig#">
<ds:SignedInfo>
<ds:CanonicalizationMethod Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#"/>
<ds:SignatureMethod Algorithm="http://www.w3.org/2001/04/xmldsig-more#rsa-sha256"/>
<ds:Reference URI="#_asked">
<ds:Transforms>
<ds:Transform Algorithm="http://www.w3.org/2000/09/xmldsig#enveloped-signature"/>
<ds:Transform Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#"/>
</ds:Transforms>
<ds:DigestMethod Algorithm="http://www.w3.org/2001/04/xmlenc#sha256"/>
<ds:DigestValue>LB4kWDshgHMUclmtzdfSEF+o8qdcbFp2njq4vWqnuh4=</ds:DigestValue>
</ds:Reference>
</ds:SignedInfo>
<ds:SignatureValue>OU+Rp/+lYncXbwknhemW8OuOlipy+QUBgJ1oWNj48s0I9KwuUno+mDIro0aF3Pir
/61XOPaVwewSoozzYXQ3FbNO3NQb8k3VktINRADOOekPODoB13FXbhy+KLOKU7vf
L53I/zFhV88imz3v6RqYYpqjq/jqRIP099dj+zQyIPKWO62MzWGh9e6xC4TFQ8ad
iobLvfu7L0L1sh2SR9P7BVqnrjd/pMNsQzLqg0jt7+k3Q6cOYmUe896MZq5oHftK
Ueh2bN+INNnyw1uggSOWyj/57NSGrN6QZMA4sRZcL9SXoy1Zu09iaBatHrssbkld
qr1nt68iAeIeW2xiNTbrCQ==</ds:SignatureValue>
</ds:Signature><p:Extensions><z:a xmlns:z="urn:a" xmlns:y="urn:b" y:k="1" z:k="2" k="3" xml:lang="de"><b xmlns="">1 &lt; 2&#13;<![CDATA[ > & ]]></b></z:a></p:Extensions>
  <p:NameIDPolicy AllowCreate="true"/>
</p:AuthnRequest>
