# systemd starts sshd on demand. An upgrade then records the socket as if its package had enabled it.
# packages:
# needs: ssh=socket
# release: bookworm
setup() {
	systemctl disable --now ssh.service
	systemctl enable --now ssh.socket
}

probe() {
	systemctl is-active ssh.socket
	ssh-keyscan 127.0.0.1 | grep ssh-ed25519
}
