# sysstat collects figures. An upgrade copies that setting into debconf and into ucf's record.
# packages: sysstat
# set: one edit
setup() {
	apt-get install -y --no-install-recommends sysstat
	sed -i 's/^ENABLED=.*/ENABLED="true"/' /etc/default/sysstat
	systemctl enable --now sysstat
}

probe() {
	. /etc/default/sysstat
	test "$ENABLED" = true
}
