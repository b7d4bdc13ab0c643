# memcached gets less memory, in a copy of its template.
# packages: memcached
# set: one edit
setup() {
	apt-get install -y --no-install-recommends memcached
	sed -i 's/^-m 64/-m 48/' /etc/memcached.conf
	systemctl restart memcached
}

probe() {
	pgrep -ax memcached | grep -e '-m 48'
}
