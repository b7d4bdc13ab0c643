apt-get install -y -qq --no-install-recommends mariadb-server
systemctl start mariadb
mariadb -e "create database shop; create user former@localhost identified by 'corpus'; create user shop@localhost identified by 'corpus' account lock"
