apt-get install -y -qq --no-install-recommends mariadb-server postgresql-15
systemctl start mariadb postgresql@15-main
mkdir -p /etc/gyrum/secrets
(umask 077 && echo corpus-token >/etc/gyrum/secrets/token)
mariadb -e "create database shop character set latin1; create database old; create user old@'%'; create user shop@localhost identified by 'other'"
mariadb -e 'grant select on shop.* to shop@localhost'
runuser -u postgres -- psql -c 'create role reader' -c 'create role writer' -c 'create database shop'
runuser -u postgres -- psql -d shop -c 'create table orders (id serial)' -c "create function total() returns int return 1" -c 'grant select on orders to writer'
