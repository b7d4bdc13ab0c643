# A file of the base system is edited, and the first installation of another package then rewrites it.
# packages: libnss-myhostname
# data: /etc/nsswitch.conf
# set: one edit
setup() {
	sed -i 's/^netgroup:.*/netgroup: files/' /etc/nsswitch.conf
	apt-get install -y --no-install-recommends libnss-myhostname
}

probe() {
	getent -s myhostname hosts localhost
}

probe_data() {
	grep -x 'netgroup: files' /etc/nsswitch.conf
}
