# Automatic upgrades are switched off. The file then equals another template of its package.
# packages: unattended-upgrades
# set: one edit
setup() {
	apt-get install -y --no-install-recommends unattended-upgrades
	sed -i 's/"1"/"0"/' /etc/apt/apt.conf.d/20auto-upgrades
}

probe() {
	apt-config dump | grep 'Periodic::Unattended-Upgrade "0"'
}
