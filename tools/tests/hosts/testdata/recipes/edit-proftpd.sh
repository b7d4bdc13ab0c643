# ProFTPD gets another name. Its script rewrites that file, and passes it to ucf.
# packages: proftpd-core
# conflicting: proftpd-core
# needs: ftp=proftpd
# set: one edit
setup() {
	apt-get install -y --no-install-recommends proftpd-core
	sed -i 's/^ServerName.*/ServerName "Archive"/' /etc/proftpd/proftpd.conf
	systemctl restart proftpd
}

probe() {
	curl -svm 20 ftp://127.0.0.1/ 2>&1 | grep '220.*Archive'
}

# Debian 13 needs further modules.
after_upgrade() { cp /etc/proftpd/modules.conf.ucf-dist /etc/proftpd/modules.conf; }
