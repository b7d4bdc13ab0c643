# Dovecot gets another greeting. ucf manages that file.
# packages: dovecot-imapd
# set: one edit
setup() {
	apt-get install -y --no-install-recommends dovecot-imapd
	echo 'login_greeting = Post office' >>/etc/dovecot/dovecot.conf
	systemctl restart dovecot
}

probe() {
	curl -svm 20 imap://127.0.0.1/ 2>&1 | grep 'Post office'
}

# Dovecot 2.4 does not read the configuration of 2.3.
after_upgrade() {
	cp /usr/share/dovecot/dovecot.conf /etc/dovecot/dovecot.conf
	setup
}
