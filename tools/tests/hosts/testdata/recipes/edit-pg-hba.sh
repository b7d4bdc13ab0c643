# PostgreSQL admits a network, in a file that a tool of its package has generated.
# packages: postgresql
# needs: postgres=plain
# set: one edit
setup() {
	apt-get install -y --no-install-recommends postgresql
	echo 'host all all 192.0.2.0/24 scram-sha-256' | tee -a /etc/postgresql/*/main/pg_hba.conf
	systemctl reload postgresql
}

probe() {
	runuser -u postgres -- psql -Atc 'SELECT address FROM pg_hba_file_rules' | grep 192.0.2.0
}

after_upgrade() {
	if [ -d /etc/postgresql/17/main ]; then pg_dropcluster --stop 17 main; fi
	pg_upgradecluster 15 main
	pg_dropcluster 15 main
	apt-get purge -y postgresql-15 postgresql-client-15
}
