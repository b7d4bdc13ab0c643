# Sets up an application with workers, MariaDB and Redis. Its two passwords stand in many files, each time in that file's spelling.
set -e
cd /

mariadb <<'SQL'
CREATE DATABASE shop;
CREATE USER shop@localhost IDENTIFIED BY 'needle@db/''7%';
GRANT ALL ON shop.* TO shop@localhost;
CREATE USER backup@localhost IDENTIFIED BY 'backup';
GRANT SELECT, LOCK TABLES ON shop.* TO backup@localhost;
CREATE USER analyst@localhost IDENTIFIED BY 'needle-in-no-file';
SQL
install -m 600 /dev/null /etc/mysql/backup.cnf
printf '[client]\nuser = backup\npassword = backup\n' >/etc/mysql/backup.cnf

sed -i 's/^# requirepass .*/requirepass needleK3Jd8sQm/; s/^# maxmemory <bytes>/maxmemory 64mb/' /etc/redis/redis.conf
echo '0 3 * * * root redis-cli -a needleK3Jd8sQm --no-auth-warning bgsave' >/etc/cron.d/snapshot
sed -i 's/^#MaxAuthTries .*/MaxAuthTries 4/' /etc/ssh/sshd_config

useradd -r -s /usr/sbin/nologin -d /srv/shop shop
mkdir /srv/shop /etc/shop
cat >/etc/shop/shop.env <<'ENV'
# The web application reads this file.
DATABASE_URL=mysql://shop:needle%40db%2F%277%25@localhost/shop
REDIS_PASSWORD='needleK3Jd8sQm'
GREETING='${secret:none}'
ENV
cat >/etc/shop/worker.json <<'JSON'
{"database": {"user": "shop", "password": "needle@db/'7%"}, "queue": ["localhost", "needleK3Jd8sQm"]}
JSON
printf 'port = 587\n# the old one was needle4f9c2a7be01d4c55\n' >/etc/shop/mail.conf

cat >/srv/shop/web.pl <<'PROGRAM'
use IO::Socket::INET;
my ($user, $password) = $ENV{DATABASE_URL} =~ m{//(\w+):(.*)@};
$password =~ s/%(..)/chr hex $1/ge;
$ENV{MYSQL_PWD} = $password;
$ENV{REDISCLI_AUTH} = $ENV{REDIS_PASSWORD};
my $server = IO::Socket::INET->new(LocalAddr => '127.0.0.1:8000', Listen => 5, ReuseAddr => 1) or die $!;
while (my $client = $server->accept) {
	defined <$client> or next;
	while (<$client>) { last if /^\r?$/ }
	print $client "HTTP/1.0 200 OK\r\n\r\n$ENV{GREETING}\n", qx(mariadb -u $user -Ne 'SELECT 6 * 7' shop);
	for my $name ('mail', 'image') {
		system "redis-cli lpush jobs-$name job >/dev/null";
		print $client qx(redis-cli blpop results-$name 2 | tail -1);
	}
}
PROGRAM
cat >/srv/shop/worker.pl <<'PROGRAM'
open my $file, '<', '/etc/shop/worker.json' or die $!;
my @strings = <$file> =~ /"([^"]*)"/g;
$ENV{MYSQL_PWD} = $strings[4];
$strings[7] eq $ENV{REDISCLI_AUTH} or die 'the unit and the file disagree';
my $name = shift;
while (1) {
	if (qx(redis-cli blpop jobs-$name 5) !~ /job/) { sleep 1; next }
	my $answer = qx(mariadb -u shop -Ne "SELECT '$name'" shop);
	system 'redis-cli', 'lpush', "results-$name", $answer =~ s/\n//r;
}
PROGRAM
chgrp shop /etc/shop/* /srv/shop/*
chmod 640 /etc/shop/* /srv/shop/*

unit() {
	printf '[Unit]\nDescription=%s\nAfter=mariadb.service redis-server.service\n[Service]\nUser=shop\nWorkingDirectory=/srv/shop\n%b\n' "$1" "$2"
	printf '[Install]\nWantedBy=multi-user.target\n'
}
unit 'The shop' 'EnvironmentFile=/etc/shop/shop.env\nExecStart=/usr/bin/perl web.pl' >/etc/systemd/system/shop.service
unit 'A worker of the shop' 'Environment=REDISCLI_AUTH=needleK3Jd8sQm\nExecStart=/usr/bin/perl worker.pl %i' >/etc/systemd/system/worker@.service
systemctl daemon-reload
systemctl restart redis-server
systemctl reload ssh
systemctl enable -q --now shop worker@mail worker@image
