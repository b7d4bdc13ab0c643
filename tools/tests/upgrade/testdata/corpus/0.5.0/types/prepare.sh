apt-get install -y -qq --no-install-recommends acl git kmod
mkdir -p /etc/gyrum/secrets /srv/uploads
(umask 077 && echo corpus-token >/etc/gyrum/secrets/token)
touch /srv/app.log
setfacl -m user:daemon:r-- /srv/app.log
update-alternatives --install /usr/local/bin/tool tool /bin/true 20
update-alternatives --install /usr/local/bin/tool tool /bin/false 10
