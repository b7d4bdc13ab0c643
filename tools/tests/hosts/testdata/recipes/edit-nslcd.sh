# nslcd searches another base. Its script edits the file in place.
# packages: nslcd
# set: one edit
setup() {
	echo 'nslcd nslcd/ldap-uris string ldap://127.0.0.1/' | debconf-set-selections
	apt-get install -y --no-install-recommends nslcd
	sed -i 's/^base .*/base dc=office,dc=example/' /etc/nslcd.conf
	systemctl restart nslcd
}

probe() {
	systemctl is-active nslcd
	grep -x 'base dc=office,dc=example' /etc/nslcd.conf
}
