// Tries each node as the adapter would, for the script. It begins no login.

using System;
using System.Collections.Generic;
using System.Net.Security;

namespace Watchword.Adfs
{
    public static class Diagnosis
    {
        const int TimeoutMs = 10000;

        // One row for each node: its address, then ok, warning or failed, then what to know. It shows the key or the
        // certificate that is given, or else what is stored. isFirstFactor: AD FS may ask before the password.
        public static string[][] Run(string json, string key, string thumbprint, bool isFirstFactor)
        {
            var configuration = Configuration.Parse(json);
            Credential credential = !string.IsNullOrEmpty(key) ? Credential.OfKey(key)
                : !string.IsNullOrEmpty(thumbprint) ? Credential.OfCertificate(thumbprint)
                : Credential.Stored(configuration.CredentialFolder);
            var nodes = new Nodes(configuration, () => credential);
            var rows = new List<string[]>();
            foreach (string node in configuration.Nodes)
            {
                rows.Add(Try(nodes, node, isFirstFactor));
            }
            return rows.ToArray();
        }

        static string[] Try(Nodes nodes, string node, bool isFirstFactor)
        {
            bool isPinned = false, isUntrusted = false;
            RemoteCertificateValidationCallback trusts = (sender, certificate, chain, errors) =>
            {
                isUntrusted = !nodes.Trusts(sender, certificate, chain, errors);
                isPinned = errors != SslPolicyErrors.None;
                return !isUntrusted;
            };
            Response response = nodes.SendTo(node, new Request { Path = "choices" }, TimeoutMs, trusts);
            Choices choices = response.Status == 200 ? Json.Read<Choices>(response.Body) : null;
            Func<string, string, string[]> row = (result, detail) => new[] { node, result, detail };
            if (isUntrusted)
            {
                return row("failed", "Its certificate is not trusted. Import its authority, or download the adapter again.");
            }
            if (response.Status == 401)
            {
                return row("failed", "It does not know the key or certificate. Make a key for this application.");
            }
            if (choices == null)
            {
                return row("failed", response.ToString());
            }
            if (choices.FederationService != nodes.Configuration.FederationService)
            {
                return row("failed", "The key and watchword.json are not of the same application, or the file is old. "
                    + "Get both from the page of this farm.");
            }
            if (isFirstFactor && !choices.AlwaysAsks)
            {
                return row("failed", "Watchword is a primary method in AD FS, but a name alone can be enough for it. "
                    + "Run: watchword application edit NAME --after-password no");
            }
            return isPinned
                ? row("warning", "Its certificate counts only by its fingerprint, so sign-ins fail when it is renewed. "
                    + "Import its authority, and use a name that is in the certificate.")
                : row("ok", "It answers, and takes the key or certificate.");
        }
    }
}
