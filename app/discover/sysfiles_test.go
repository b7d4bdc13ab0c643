package discover

import (
	"strings"
	"testing"
)

func TestOnlyDerivedFilesAreSilent(t *testing.T) {
	for _, c := range []struct {
		generated, ofMachine bool
		paths                string
	}{
		{true, false, `/etc/shadow- /etc/ld.so.cache /etc/rc2.d/S01nginx /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/4042bcee.0
			/etc/ssl/private/ssl-cert-snakeoil.key /etc/nginx/nginx.conf.dpkg-dist /etc/ufw/user.rules.20260101_120000 /usr/lib/locale/locale-archive
			/usr/lib/python3/__pycache__/a.pyc /var/lib/systemd/random-seed /var/backups/dpkg.status.1.gz /root/.bash_history /home/a/.cache/b
			/var/lib/gyrum/journal /etc/apt/apt.conf.d/99-gyrum-rehearsal /etc/systemd/system/snap-core22-1380.mount
			/etc/systemd/system/snap.lxd.daemon.service /etc/systemd/system/multi-user.target.wants/snap-lxd-1.mount /var/www/html/index.nginx-debian.html`},
		{false, true, `/etc/machine-id /etc/ssh/ssh_host_rsa_key /etc/network/interfaces /etc/default/grub /etc/gyrum/secrets/a /usr/local/bin/gyrum
			/etc/apt/sources.list.d/ubuntu.sources /etc/sudoers.d/90-cloud-init-users`},
		{false, false, `/etc/ssl/certs/shop.crt /etc/ssl/private/shop.key /etc/letsencrypt/live/a/cert.pem /etc/hosts /etc/fstab /etc/localtime /etc/motd
			/etc/pam.d/common-auth /etc/apt/sources.list /etc/apt/trusted.gpg.d/a.asc /etc/udev/rules.d/a.rules /etc/ufw/user.rules /etc/passwd.d/a
			/var/spool/cron/crontabs/root /var/lib/postgresql/15/main/PG_VERSION /var/lib/aptly/db /var/backups/shop.sql /srv/db.bak /root/.ssh/id_ed25519
			/usr/local/bin/gyrum-backup /usr/local/manage /srv/app/.cache/a /etc/systemd/system/snapshot.service /etc/apt/sources.list.d/docker.sources
			/etc/ssh/sshd_config.d/50-cloud-init.conf /etc/ssh/sshd_config.d/60-cloudimg-settings.conf`},
	} {
		for path := range strings.FieldsSeq(c.paths) {
			if IsGenerated(path) != c.generated || IsOfMachine(path) != c.ofMachine {
				t.Errorf("%s: generated %v, of the machine %v", path, IsGenerated(path), IsOfMachine(path))
			}
		}
	}
}
