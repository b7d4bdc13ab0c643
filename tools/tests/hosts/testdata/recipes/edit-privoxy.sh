# Privoxy moves to another port. Its script reads that setting, and passes the file to ucf.
# packages: privoxy
# set: one edit
setup() {
	apt-get install -y --no-install-recommends privoxy
	sed -i '/^listen-address/s/8118/8119/' /etc/privoxy/config
	systemctl restart privoxy
}

probe() {
	curl -sm 20 -x 127.0.0.1:8119 http://config.privoxy.org/ | grep Privoxy
}
