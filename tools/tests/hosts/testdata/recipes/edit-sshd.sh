# sshd accepts only keys. An upgrade copies that setting into debconf and into ucf's record.
# packages: 
# needs: ssh=service
# set: one edit
setup() {
	sed -i 's/^#PasswordAuthentication yes/PasswordAuthentication no/' /etc/ssh/sshd_config
	find /etc/ssh/sshd_config.d -name 50-cloud-init.conf -exec sed -i s/yes/no/ {} +
	systemctl reload ssh
}

probe() {
	sshd -T | grep -x 'passwordauthentication no'
}
