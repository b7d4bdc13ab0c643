# Sets up a shop server as an administrator would. $1 is the address of the git server, which is also the only database client.
set -e
cd /
echo 'de_DE.UTF-8 UTF-8' >>/etc/locale.gen
locale-gen
useradd -m -s /bin/bash -G sudo -c 'Ann Admin' ann
echo 'ann:correct horse' | chpasswd
install -d -m 700 -o ann -g ann /home/ann/.ssh
install -m 600 -o ann -g ann /root/.ssh/authorized_keys /home/ann/.ssh/authorized_keys
echo 'ann ALL=(ALL) NOPASSWD: /usr/bin/id' >/etc/sudoers.d/ann
chmod 440 /etc/sudoers.d/ann
echo 'PasswordAuthentication no' >/etc/ssh/sshd_config.d/hardening.conf
useradd -r -s /usr/sbin/nologin -d /srv/shop shop
groupadd editors
usermod -aG editors www-data

printf "listen_addresses = '*'\nmax_connections = 37\n" >>/etc/postgresql/15/main/postgresql.conf
echo "host shop shop $1/32 scram-sha-256" >>/etc/postgresql/15/main/pg_hba.conf
systemctl restart postgresql@15-main
runuser -u postgres -- psql -q -v ON_ERROR_STOP=1 <<'SQL'
CREATE ROLE "Report Tool" LOGIN CONNECTION LIMIT 3;
CREATE ROLE readers;
GRANT readers TO "Report Tool";
CREATE ROLE shop LOGIN CREATEDB PASSWORD 'needle-of-the-database';
ALTER ROLE shop SET work_mem = '7MB';
CREATE DATABASE shop OWNER shop;
CREATE DATABASE legacy ENCODING LATIN1 LOCALE 'C' TEMPLATE template0;
CREATE DATABASE german LOCALE 'de_DE.UTF-8' TEMPLATE template0;
\c shop
CREATE EXTENSION pgcrypto;
CREATE TABLE orders AS SELECT 1 AS id;
SQL

install -d -o shop -g shop /srv/shop
runuser -u shop -- git clone -q "git://$1/shop.git" /srv/shop
install -d -o shop -g shop /srv/shop/uploads /var/log/shop
echo photo >/srv/shop/uploads/1.jpg
install -m 600 -o shop -g shop /dev/null /srv/shop/.env
printf 'PGHOST=127.0.0.1\nPGUSER=shop\nPGPASSWORD=needle-of-the-database\n' >/srv/shop/.env
cat >/etc/systemd/system/shop.service <<'UNIT'
[Unit]
Description=The shop
After=postgresql.service
[Service]
User=shop
EnvironmentFile=/srv/shop/.env
ExecStart=/usr/bin/perl /srv/shop/server.pl
StandardOutput=append:/var/log/shop/out.log
[Install]
WantedBy=multi-user.target
UNIT

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop.test -addext subjectAltName=DNS:shop.test \
	-keyout /etc/ssl/private/shop.key -out /etc/ssl/certs/shop.crt 2>/dev/null
mkdir -p /var/www/site/css /var/www/site/uploads /opt/vendor
echo welcome >/var/www/site/index.html
echo 'p {}' >/var/www/site/css/site.css
echo invoice >/var/www/site/uploads/invoice.pdf
echo blob >/opt/vendor/tool.bin
touch -d 2001-01-01 /opt/vendor/tool.bin /opt/vendor # as from an archive
echo "ann:$(openssl passwd -apr1 sesame)" >/etc/nginx/htpasswd
cat >/etc/nginx/sites-available/shop <<'SITE'
server { listen 80 default_server; return 301 https://shop.test$request_uri; }
server {
	listen 443 ssl;
	ssl_certificate /etc/ssl/certs/shop.crt;
	ssl_certificate_key /etc/ssl/private/shop.key;
	root /var/www/site;
	access_log /var/log/sites/shop.log;
	location /api { proxy_pass http://127.0.0.1:8000; }
	location /css { auth_basic staff; auth_basic_user_file /etc/nginx/htpasswd; }
}
SITE
mkdir /var/log/sites
ln -s ../sites-available/shop /etc/nginx/sites-enabled/
rm /etc/nginx/sites-enabled/default

install -d -o postgres -g postgres /var/backups/shop
printf '#!/bin/sh\npg_dump -s shop >/var/backups/shop/schema.sql && echo dumped >/tmp/job-backup\n' >/usr/local/bin/dump-shop
chmod 755 /usr/local/bin/dump-shop
printf '# A dump after each start\n@reboot postgres until pg_isready; do sleep .2; done; /usr/local/bin/dump-shop\n' >/etc/cron.d/dump
printf '%s\n' '@reboot root echo 100\% >/tmp/job-percent' >/etc/cron.d/percent
printf 'WORD=two\n@reboot\troot\techo $WORD >/tmp/job-two\n0 3 * * * root true\n' >/etc/cron.d/several
echo '@reboot id -un >/tmp/job-ann' | crontab -u ann -

printf 'net.core.somaxconn = 777\nnet.ipv4.tcp_rmem = 4096\t87380 6291456\n' >/etc/sysctl.d/90-shop.conf
echo 'net.ipv4.ip_forward=1' >>/etc/sysctl.conf
sysctl -q -p /etc/sysctl.d/90-shop.conf /etc/sysctl.conf
hostname >/etc/hostname
ln -sf /usr/share/zoneinfo/Asia/Kolkata /etc/localtime
echo Asia/Kolkata >/etc/timezone
mkdir /srv/scratch
echo 'tmpfs /srv/scratch tmpfs size=4m 0 0' >>/etc/fstab
mount /srv/scratch
echo 'SHOP_STAGE=live' >>/etc/environment
echo '192.0.2.99 partner' >>/etc/hosts

ufw allow OpenSSH
ufw allow 'Nginx Full'
ufw deny from 198.51.100.0/24 comment scanners
ufw allow from "$1" to any port 5432 proto tcp
ufw route allow in on eth0 out on eth1
ufw default reject incoming
ufw --force enable

systemctl -q set-default multi-user.target
chage -M 90 ann
chmod 711 /etc/cron.d

systemctl daemon-reload
systemctl enable -q --now shop
systemctl restart nginx ssh
