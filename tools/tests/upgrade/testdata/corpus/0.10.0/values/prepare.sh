mkdir -p /etc/gyrum/secrets
(umask 077 && echo corpus >/etc/gyrum/secrets/token)
