# The other programs that the tests speak to, and which steps need which.
# A Debian package stands with the command or file that shows that it is installed.
# shellcheck shell=bash

# For the step `fronts`.
front_peers=(
  "freeradius-utils radclient"
  "eapoltest eapol_test"
  "slapd /usr/sbin/slapd"
  "ldap-utils ldapmodify"
  "oathtool oathtool"
  "openssl openssl"
  "curl curl"
  "xmlsec1 xmlsec1"
  "chromium chromium"
  "libnss3-tools certutil"
  "python3-pip /usr/lib/python3/dist-packages/pip"
  "python3-zeep /usr/lib/python3/dist-packages/zeep"
  "iproute2 ip"
  "nginx /usr/sbin/nginx"
  "haproxy /usr/sbin/haproxy"
  "pskc-utils csv2pskc"
  "libfaketime /usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1"
)

# For the steps `peers` and `share`, beside those above. CI installs no more than these.
peers=(
  "freeradius /usr/sbin/freeradius"
  "libpam-radius-auth /usr/lib/x86_64-linux-gnu/security/pam_radius_auth.so"
  "pamtester pamtester"
  "libpam-wrapper /usr/lib/x86_64-linux-gnu/libpam_wrapper.so"
  "softhsm2 softhsm2-util"
  "opensc pkcs11-tool"
  "tcpdump tcpdump"
  "iputils-ping ping"
  "e2fsprogs mkfs.ext4"
  "strace strace"
  "openvpn openvpn"
  "radsecproxy radsecproxy"
  "openvpn-auth-radius /usr/lib/openvpn/radiusplugin.so"
  "firefox-esr firefox-esr"
  "rsyslog /usr/sbin/rsyslogd"
  "rsyslog-openssl /usr/lib/x86_64-linux-gnu/rsyslog/lmnsd_ossl.so"
  "kannel /usr/sbin/bearerbox"
  "sip-tester sipp"
  "pskctool pskctool"
  "baresip-core baresip"
  "strongswan-charon /usr/lib/ipsec/charon"
  "strongswan-swanctl swanctl"
  "libstrongswan-standard-plugins /usr/lib/ipsec/plugins/libstrongswan-gcm.so"
  "libcharon-extra-plugins /usr/lib/ipsec/plugins/libstrongswan-eap-radius.so"
  "libcharon-extauth-plugins /usr/lib/ipsec/plugins/libstrongswan-eap-mschapv2.so"
)

# Active Directory, for the steps `slow` and `package`.
domain_peers=(
  "samba /usr/sbin/samba"
  "samba-ad-provision /usr/share/samba/setup"
  "samba-dsdb-modules /usr/lib/x86_64-linux-gnu/samba/ldb/samba_dsdb.so"
  "samba-vfs-modules /usr/lib/x86_64-linux-gnu/samba/vfs/acl_xattr.so"
  "winbind winbindd"
)

# For the step `slow`, beside all of those above.
slow_peers=(
  "libnginx-mod-stream /usr/lib/nginx/modules/ngx_stream_module.so"
  "pebble pebble"
  "postfix /usr/sbin/postfix"
  "tinyproxy-bin tinyproxy"
  "bind9-dnsutils nsupdate"
  "libsnmp40 /usr/share/doc/libsnmp40"
  "libnftnl11 /usr/share/doc/libnftnl11"
  "libnl-genl-3-200 /usr/share/doc/libnl-genl-3-200"
  "libnl-route-3-200 /usr/share/doc/libnl-route-3-200"
  "libjansson4 /usr/share/doc/libjansson4"
  "libpcsclite1 /usr/share/doc/libpcsclite1"
  "${domain_peers[@]}"
  "krb5-user kinit"
  "apache2-bin /usr/sbin/apache2"
  "libapache2-mod-auth-openidc /usr/lib/apache2/modules/mod_auth_openidc.so"
  "libapache2-mod-auth-mellon /usr/lib/apache2/modules/mod_auth_mellon.so"
  "libshibsp-plugins /usr/share/doc/libshibsp-plugins"
  "shibboleth-sp-common /etc/shibboleth"
  "python3-ldap3 /usr/lib/python3/dist-packages/ldap3"
  "default-jdk-headless javac"
  "mono-devel /usr/lib/mono/4.5-api"
  "ca-certificates-mono cert-sync"
  "openssh-client ssh"
  "libwrap0 /usr/lib/x86_64-linux-gnu/libwrap.so.0"
  "libpam-google-authenticator google-authenticator"
  "python3-requests /usr/lib/python3/dist-packages/requests"
  "git git"
)

# For tests and benchmarks that are started by hand.
step_setup() {
  install_peers
  # Only tests/bench/first_factor.sh needs it.
  install_debian "freeradius-ldap /usr/lib/freeradius/rlm_ldap.so"
  install_nextest
}

install_front_peers() {
  install_debian "${front_peers[@]}"
  install_node
  install_npm target/peers/node smpp@0.5.1 web-push-testing@1.2.2 puppeteer-core@24.43.1 ws@8.23.3 twilio@6.3.1 \
    smtp-server@3.21.7 @mdn/browser-compat-data@8.1.9 axe-core@4.14.1 openid-client@6.9.1
  install_pip target/peers/scim2-tester scim2-tester==0.6.5 'scim2-client[httpx2]==0.14.1' scim2-models==0.12.4
  install_pip target/peers/privacyidea privacyidea==3.14
}

install_peers() {
  install_front_peers
  install_debian "${peers[@]}"
  # It wants Python 3.12, but for one name that the tests give it.
  install_pip target/peers/python --ignore-requires-python --no-deps pyrad2==3.2 loguru==0.7.3
}

install_domain_peers() { install_debian "${domain_peers[@]}"; }

install_slow_peers() {
  install_peers
  install_debian "${slow_peers[@]}"
  install_pip target/peers/python3-saml python3-saml==1.16.0
  install_pip target/peers/authlib authlib==1.10.0 requests==2.34.2
  install_pip target/peers/pysaml2 pysaml2==7.5.5
  install_pip target/peers/jupyterhub jupyterhub==6.1.1 oauthenticator==17.4.0
  install_npm target/peers/jupyterhub-proxy configurable-http-proxy@5.3.0
  install_pip target/peers/django 'django-allauth[socialaccount]==65.24.0' django==5.2.20
  install_npm target/peers/single-page @azure/msal-browser@5.32.0 oidc-client-ts@3.5.0 jose@6.3.1
  unpack_debian target/peers/sshd openssh-server sudo
  unpack_debian target/peers/keepalived keepalived
  unpack_debian target/peers/nslcd nslcd libpam-ldapd
  unpack_debian target/peers/caddy caddy
  unpack_debian target/peers/bind bind9
  unpack_debian target/peers/shibboleth libapache2-mod-shib shibboleth-sp-utils
  unpack_debian target/peers/dovecot dovecot-core dovecot-imapd dovecot-ldap libsodium23 libunwind8
  unpack_debian target/peers/dokuwiki dokuwiki php8.2-cli php8.2-common php8.2-ldap php8.2-xml \
    php-phpseclib php-random-compat libargon2-1 libsodium23
  unpack_debian target/peers/postgresql postgresql-15 postgresql-client-15 libpq5
  # With the libraries that only they need. Installing those of openconnect would also install udev.
  unpack_debian target/peers/gateways hostapd wpasupplicant nftables libnftables1 \
    ocserv libev4 libhttp-parser2.9 libmaxminddb0 libprotobuf-c1 libradcli4 \
    openconnect libopenconnect5 libproxy1v5 libstoken1 libtomcrypt1 libtommath1 \
    libtss2-esys-3.0.2-0 libtss2-mu0 libtss2-sys1 libtss2-tctildr0
  install_conda target/peers/proxies traefik=3.7 caddy=2.11
  install_conda target/peers/vault vault=2.0
  install_conda target/peers/kubernetes kubernetes-server=1.34 etcd=3.4
  install_conda target/peers/web oauth2-proxy=7.15 gitea=1.25
  install_mdbook
  # Debian has no PowerShell.
  command -v pwsh >/dev/null || install_conda target/peers/powershell powershell=7
}
