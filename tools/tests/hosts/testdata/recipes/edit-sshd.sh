# sshd accepts only keys. An upgrade copies that setting into debconf and into ucf's record.
# packages: 
# set: one edit
setup() {
	sed -i 's/^#PasswordAuthentication yes/PasswordAuthentication no/' /etc/ssh/sshd_config
	systemctl reload ssh
}

probe() {
	sshd -T | grep -x 'passwordauthentication no'
}
