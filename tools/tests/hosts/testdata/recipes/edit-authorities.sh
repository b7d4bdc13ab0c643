# One certificate authority is distrusted. Every upgrade writes that list again, and no service owns it.
# packages: ca-certificates
# data: /etc/ca-certificates.conf
# set: one edit
setup() {
	apt-get install -y --no-install-recommends ca-certificates
	sed -i 's|^mozilla/Amazon_Root_CA_4|!&|' /etc/ca-certificates.conf
	update-ca-certificates
}

probe() {
	test -e /etc/ssl/certs/Amazon_Root_CA_3.pem
}

probe_data() {
	test ! -e /etc/ssl/certs/Amazon_Root_CA_4.pem
}
