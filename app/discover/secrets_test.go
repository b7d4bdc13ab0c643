package discover

import (
	"strings"
	"testing"
)

const credentials = `stats auth admin:hunter2
user ann insecure-password hunter2
rocommunity hunter2 10.0.0.0/8
com2sec local default hunter2
masterauth hunter2
auth_pass 1234
PROXY_PASS=hunter2
bindpw hunter2
PresharedKey = aGVsbG8=
machine h login ann password hunter2
//nas/a /mnt cifs user=ann,password=hunter2 0 0
Environment=DB_PASSWORD=hunter2
{"user": "ann", "password": "hunter2"}
<user name="ann" password="hunter2"/>
<password>hunter2</password>
define('DB_PASSWORD', 'hunter2');
$dbpass = 'hunter2';
ann:$apr1$abcdefgh$abcdefghijklmnopqrstuv
proxy_set_header Authorization "Basic dTpwYXNz";
proxy_pass http://ann:hunter2@backend;
0 2 * * * root mysqldump -u ann -phunter2 db
ann:{SHA}87u9ZqY9S/F0eUBXjsPQEDUw4h0=
redis-cli -n 1 -a hunter2 save
echo ann:hunter2 | chpasswd
REDIS_PW=hunter2
root_pw hunter2
SetEnv DB_PASSWORD hunter2
fastcgi_param DB_PASSWORD hunter2;
env[DB_PASSWORD] = hunter2
curl -d @- https://hooks.slack.com/services/T0/B0/hunter2hunter2hunter2
curl -u ann:hunter2 https://h`

const settings = `proxy_pass http://backend/api/;
fastcgi_pass 127.0.0.1:9000;
proxy_pass_header Server;
proxy_cache_bypass cookie;
ProxyPass balancer://a
password requisite pam_pwquality.so retry=3
password [success=1 default=ignore] pam_unix.so
passwd: files systemd
PASS_MAX_DAYS 90
password_encryption = scram-sha-256
PasswordAuthentication no
PermitRootLogin prohibit-password
smtp_sasl_password_maps = hash:/etc/postfix/sasl_passwd
Pin: release a=stable
Pin-Priority: 900
passwd program = /usr/bin/passwd %u
password = ""
ssl_key_password = </etc/dovecot/word
token: 3000
LoadCredential=db:/etc/db
ann ALL=(ALL) NOPASSWD:ALL
mysqldump -P3306 -p"$WORD" db
redis-cli -a "$WORD" save
echo "ann:$WORD" | chpasswd
SetEnv APP_ENV production
fastcgi_param HTTP_AUTHORIZATION $http_authorization;
env[DB_PASSWORD] = $DB_PASSWORD
# stats auth admin:admin
# proxy = http://user:password@proxy:3128`

func TestHasSecret(t *testing.T) {
	for want, text := range map[bool]string{true: credentials, false: settings} {
		for line := range strings.Lines(text) {
			if HasSecret([]byte("\t"+line)) != want {
				t.Errorf("%q has a secret: got %v", line, !want)
			}
		}
	}
}
