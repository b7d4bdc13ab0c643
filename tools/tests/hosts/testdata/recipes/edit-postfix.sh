# Postfix accepts larger messages.
# packages: postfix
# needs: mail=postfix
# set: one edit
setup() {
	echo 'postfix postfix/main_mailer_type select Internet Site' | debconf-set-selections
	apt-get install -y --no-install-recommends postfix
	postconf -e message_size_limit=31000000
	systemctl restart postfix
}

probe() {
	curl -svm 20 -X NOOP smtp://127.0.0.1/ 2>&1 | grep 'SIZE 31000000'
}
