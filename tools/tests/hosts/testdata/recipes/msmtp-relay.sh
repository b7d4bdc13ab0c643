# Mail goes to a relay. No service reads the file, and a script of the package names it.
# packages: msmtp
setup() {
	apt-get install -y --no-install-recommends msmtp
	printf 'account default\nhost relay.example\nfrom server@example.org\n' >/etc/msmtprc
}

probe() {
	msmtp --pretend someone@example.org </dev/null | grep -x 'host = relay.example'
}
