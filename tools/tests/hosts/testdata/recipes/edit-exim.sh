# Exim gets a smarthost. Every upgrade writes that file again, and keeps the edit.
# packages: exim4-daemon-light
# conflicting: exim4-daemon-light
# needs: mail=exim
# set: one edit
setup() {
	apt-get install -y --no-install-recommends exim4-daemon-light
	sed -i "/^dc_eximconfig_configtype=/s/local/smarthost/; /^dc_smarthost=/s/''/'relay.example'/" \
		/etc/exim4/update-exim4.conf.conf
	systemctl restart exim4
}

probe() {
	exim4 -bP macro DCsmarthost | grep relay.example
}
