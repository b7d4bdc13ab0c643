# Sets up a web and mail server as the usual tutorials do. Every setting has a value that ends in 1, for the test to change.
set -e
cd /
export DEBIAN_FRONTEND=noninteractive

printf '%s\n' 'postfix postfix/main_mailer_type select Internet Site' 'postfix postfix/mailname string mail1.test' | debconf-set-selections
apt-get install -qq --no-install-recommends postfix >/dev/null
# dpkg's log has whole seconds, and a person does not edit a file within the second in which a package was installed.
installed=$(date +%s)
until [ "$(date +%s)" -gt "$installed" ]; do sleep .1; done

postconf -e 'myhostname = mail.test' 'myorigin = /etc/mailname' 'smtpd_banner = $myhostname ESMTP banner1' 'inet_protocols = ipv4' \
	'virtual_alias_maps = hash:/etc/postfix/virtual' 'smtp_sasl_password_maps = hash:/etc/postfix/sasl_passwd' \
	'transport_maps = btree:/etc/postfix/transport' 'header_checks = regexp:/etc/postfix/header_checks'
postconf -M '2521/inet=2521 inet n - y - - smtpd'
echo 'info@shop.test virtual1' >/etc/postfix/virtual
echo '[relay.test]:587 shop:needle-of-the-relay1' >/etc/postfix/sasl_passwd
chmod 600 /etc/postfix/sasl_passwd
echo 'partner.test discard:transport1' >/etc/postfix/transport
echo '/^Subject: spam/ REJECT header1' >/etc/postfix/header_checks
postmap /etc/postfix/virtual /etc/postfix/sasl_passwd btree:/etc/postfix/transport
echo 'sales: alias1' >>/etc/aliases
newaliases

sed -i 's/^memory_limit = .*/memory_limit = 201M/; s/^;date.timezone =.*/date.timezone = Europe\/Berlin/' /etc/php/*/apache2/php.ini
printf '%s\n' 'max_input_vars = 2001' 'opcache.validate_timestamps = 0' >"$(echo /etc/php/*/apache2/conf.d)/90-shop.ini"
sed -i 's/^KeepAliveTimeout .*/KeepAliveTimeout 11/' /etc/apache2/apache2.conf
echo 'Header always set X-Shop conf1' >/etc/apache2/conf-available/shop.conf
cat >/etc/apache2/sites-available/shop.conf <<'SITE'
<VirtualHost *:80>
	ServerName shop.test
	DocumentRoot /var/www/shop
	Header always set X-Site site1
	<Location /staff>
		AuthType Basic
		AuthName staff
		AuthUserFile /etc/apache2/.htpasswd
		Require valid-user
	</Location>
</VirtualHost>
SITE
mkdir -p /var/www/shop/staff
echo '<?php echo ini_get($_GET["name"]);' >/var/www/shop/ini.php
echo '<?php echo "cached1";' >/var/www/shop/cached.php
echo page1 >/var/www/shop/staff/index.html
htpasswd -cb /etc/apache2/.htpasswd user1 sesame
a2enmod -q headers
a2enconf -q shop
a2ensite -q shop
a2dissite -q 000-default

sed -i 's/^#max_connections .*/max_connections = 71/' /etc/mysql/mariadb.conf.d/50-server.cnf
printf '[mysqld]\nwait_timeout = 601\n' >/etc/mysql/mariadb.conf.d/90-shop.cnf

useradd -r -s /usr/sbin/nologin -d /opt/greeter greeter
mkdir /opt/greeter /etc/greeter
echo 'greeting = greeting1' >/etc/greeter/greeter.conf
echo 'STAGE=stage1' >/etc/default/greeter
cat >/opt/greeter/greeter <<'PROGRAM'
#!/usr/bin/perl
use IO::Socket::INET;
open my $file, '<', '/etc/greeter/greeter.conf' or die $!;
my ($greeting) = <$file> =~ /= (\S+)/;
my $server = IO::Socket::INET->new(LocalAddr => '127.0.0.1:8000', Listen => 5, ReuseAddr => 1) or die $!;
$SIG{PIPE} = 'IGNORE';
while (my $client = $server->accept) {
	while (<$client>) { last if /^\r?$/ }
	print $client "HTTP/1.0 200 OK\r\n\r\n$greeting $ENV{STAGE} $ENV{UNIT} program1\n";
}
PROGRAM
chgrp greeter /opt/greeter/greeter
chmod 750 /opt/greeter/greeter
cat >/etc/systemd/system/greeter.service <<'UNIT'
[Unit]
Description=The greeter
[Service]
User=greeter
Environment=UNIT=unit1
EnvironmentFile=/etc/default/greeter
ExecStart=/opt/greeter/greeter
[Install]
WantedBy=multi-user.target
UNIT

# A socket starts this application.
mkdir /etc/waiter
echo waiter1 >/etc/waiter/answer
cat >/usr/local/bin/waiter <<'PROGRAM'
#!/usr/bin/perl
use IO::Socket::INET;
open my $file, '<', '/etc/waiter/answer' or die $!;
my $answer = <$file>;
my $server = IO::Socket::INET->new_from_fd(3, 'r');
while (my $client = $server->accept) {
	while (<$client>) { last if /^\r?$/ }
	print $client "HTTP/1.0 200 OK\r\n\r\n$answer";
}
PROGRAM
chmod 755 /usr/local/bin/waiter
printf '[Socket]\nListenStream=127.0.0.1:8001\n[Install]\nWantedBy=sockets.target\n' >/etc/systemd/system/waiter.socket
printf '[Service]\nExecStart=/usr/local/bin/waiter\n' >/etc/systemd/system/waiter.service

mkdir /opt/report
printf '#!/bin/sh\necho report1\n' >/opt/report/report.sh
chmod 750 /opt/report/report.sh
echo '15 4 * * * /opt/report/report.sh job1' | crontab -
mkdir /var/log/greeter
setfacl -m u:greeter:rwx /var/log/greeter
echo 'SystemMaxUse=51M' >>/etc/systemd/journald.conf

iptables -A INPUT -p tcp --dport 22 -j ACCEPT
iptables -A INPUT -p tcp --dport 9001 -j DROP
netfilter-persistent save

systemctl daemon-reload
systemctl enable -q --now greeter waiter.socket
curl -s http://127.0.0.1:8001/
systemctl restart apache2 mariadb postfix systemd-journald
