# A socket starts sshd, in place of the service that its package has enabled.
# packages:
# needs: ssh=socket
setup() {
	echo 'MaxAuthTries 4' >>/etc/ssh/sshd_config
	systemctl disable --now ssh.service
	systemctl enable --now ssh.socket
}

probe() {
	ssh-keyscan 127.0.0.1 | grep ssh-ed25519
	sshd -T | grep -x 'maxauthtries 4'
	systemctl is-enabled ssh.socket
}
