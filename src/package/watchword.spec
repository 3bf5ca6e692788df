# Packs the files of the Debian package; src/package/artifacts defines the package_* macros.
# The scripts call systemctl directly, because Debian's rpmbuild has no systemd macros.

# Leave the program as it is.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none

Name: watchword
Version: %{package_version}
Release: %{package_release}
Summary: Highly available multi-factor authentication (MFA) server
License: Apache-2.0 OR MIT
Requires(pre): /usr/sbin/useradd
Recommends: ca-certificates

%description
A self-hosted multi-factor authentication server that runs as a cluster.

%install
cp -a "%{package_files}/." "%{buildroot}"
mv "%{buildroot}/usr/share/zsh/vendor-completions" "%{buildroot}/usr/share/zsh/site-functions"

%pre
id watchword >/dev/null 2>&1 ||
    useradd --system --user-group --home-dir /var/lib/watchword --no-create-home --shell /sbin/nologin watchword

# An upgrade never touches the configuration file, so it opens no new port. Removal keeps that file, the key, the data and
# the backups. An existing backup folder may be a share, on which root has no rights.
%post
[ -e /var/backups/watchword ] || install -d -m 700 -o watchword -g watchword /var/backups/watchword
if [ "$1" -eq 1 ]; then
    install -d -m 700 -o watchword -g watchword /etc/watchword /var/lib/watchword
    [ -e /etc/watchword/watchword.toml ] || install -m 644 /usr/share/watchword/watchword.toml /etc/watchword/
    systemctl --quiet enable watchword || :
fi

%preun
if [ "$1" -eq 0 ]; then
    systemctl --quiet disable watchword watchword-mirror || :
    [ ! -d /run/systemd/system ] || systemctl stop watchword watchword-mirror || :
fi

# A node that waits for its peers must not block the upgrade.
%postun
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload || :
    [ "$1" -eq 0 ] || systemctl try-restart watchword-mirror || :
    if [ "$1" -gt 0 ] && systemctl --quiet is-active watchword; then
        systemctl restart watchword || :
    elif [ "$1" -gt 0 ]; then
        systemctl --no-block try-restart watchword || :
    fi
fi

%files
/usr/bin/watchword
/usr/lib/systemd/system/watchword.service
/usr/lib/systemd/system/watchword-mirror.service
/usr/share/watchword
/usr/share/bash-completion/completions/watchword
/usr/share/fish/vendor_completions.d/watchword.fish
/usr/share/zsh/site-functions/_watchword
%doc /usr/share/man/man1/*
%doc /usr/share/doc/watchword
