# Automatic upgrades get a time for reboots. ucf manages that file.
# packages: unattended-upgrades
# set: one edit
setup() {
	apt-get install -y --no-install-recommends unattended-upgrades
	sed -i '/Automatic-Reboot-Time/s|^//||' /etc/apt/apt.conf.d/50unattended-upgrades
}

probe() {
	apt-config dump | grep 'Automatic-Reboot-Time "02:00"'
}
