# The TFTP server accepts new files. Its script rewrites the settings from debconf.
# packages: tftpd-hpa
# set: one edit
setup() {
	apt-get install -y --no-install-recommends tftpd-hpa
	sed -i 's/--secure/& --create/' /etc/default/tftpd-hpa
	systemctl restart tftpd-hpa
}

probe() {
	pgrep -ax in.tftpd | grep -e --create
}
