# Postfix gets an alias, in a file that the scripts of several packages write.
# packages: postfix
# needs: mail=postfix
# set: one edit
setup() {
	echo 'postfix postfix/main_mailer_type select Internet Site' | debconf-set-selections
	apt-get install -y --no-install-recommends postfix
	echo 'billing: root' >>/etc/aliases
	newaliases
}

probe() {
	test "$(postalias -q billing /etc/aliases)" = root
}
