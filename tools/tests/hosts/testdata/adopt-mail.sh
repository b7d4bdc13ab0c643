# A mail server as a person would set it up. Postfix and Dovecot share a certificate, and every secret has the word needle.
export DEBIAN_FRONTEND=noninteractive
printf '%s\n' 'postfix postfix/main_mailer_type select Internet Site' 'postfix postfix/mailname string mail.test' | debconf-set-selections
apt-get install -qq --no-install-recommends postfix dovecot-imapd rsync >/dev/null
# dpkg's log has whole seconds, and a person does not edit a file within the second in which a package was installed.
installed=$(date +%s)
until [ "$(date +%s)" -gt "$((installed + 1))" ]; do sleep .1; done

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=office.test -keyout /etc/ssl/private/office.key -out /etc/ssl/certs/office.crt 2>/dev/null
chgrp ssl-cert /etc/ssl/private/office.key
chmod 640 /etc/ssl/private/office.key
postconf -e 'myhostname = mail.test' 'inet_protocols = ipv4' 'smtpd_tls_cert_file = /etc/ssl/certs/office.crt' 'smtpd_tls_key_file = /etc/ssl/private/office.key'

cat >/etc/dovecot/conf.d/99-office.conf <<'CONF'
listen = 127.0.0.1
ssl_cert = </etc/ssl/certs/office.crt
ssl_key = </etc/ssl/private/office.key
auth_failure_delay = 0
passdb {
  driver = passwd-file
  args = /etc/dovecot/users
}
service auth {
  unix_listener /var/spool/postfix/private/auth {
    user = postfix
  }
}
CONF
sed -i 's/^!include auth-system/#&/' /etc/dovecot/conf.d/10-auth.conf
printf 'anna:%s\nscanner:{PLAIN}needle\nalerts:{PLAIN}tall green needle\n' "$(doveadm pw -s SHA512-CRYPT -p needleOfAnna)" >/etc/dovecot/users
chgrp dovecot /etc/dovecot/users
chmod 640 /etc/dovecot/users

mkdir /srv/scans
printf '[scans]\npath = /srv/scans\nauth users = copier\nsecrets file = /etc/rsyncd.secrets\n' >/etc/rsyncd.conf
echo copier:needletray >/etc/rsyncd.secrets
mkdir /etc/office
echo 'seven geese walk slowly home' >/etc/office/repo.txt
chmod 600 /etc/rsyncd.secrets /etc/office/repo.txt

systemctl enable -q rsync
systemctl restart postfix dovecot rsync
