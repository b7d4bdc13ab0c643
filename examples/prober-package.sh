#!/bin/sh
# Offers a package gyrum-prober to apt, for the walk in host-roles/README.md. Its daemon only sleeps.
# Run this as root on a disposable machine, because it adds an unsigned local repository.
set -eu
umask 022
mkdir -p /srv/prober-package
cd /srv/prober-package

mkdir -p tree/DEBIAN tree/lib/systemd/system
cat >tree/DEBIAN/control <<'END'
Package: gyrum-prober
Version: 1.0
Architecture: all
Maintainer: root <root@localhost>
Description: stand-in for a heartbeat daemon
END
cat >tree/DEBIAN/postinst <<'END'
#!/bin/sh
groupadd --force --system gyrum
END
cat >tree/lib/systemd/system/gyrum-prober.service <<'END'
[Service]
ExecStart=/bin/sleep infinity
[Install]
WantedBy=multi-user.target
END
chmod 755 tree/DEBIAN/postinst
dpkg-deb --build tree prober.deb

cat tree/DEBIAN/control - >Packages <<END
Filename: ./prober.deb
Size: $(wc -c <prober.deb)
SHA256: $(sha256sum prober.deb | cut -d ' ' -f 1)
END
echo "deb [trusted=yes] file:$PWD ./" >/etc/apt/sources.list.d/prober-package.list
apt-get update -qq
