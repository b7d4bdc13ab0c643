# PostgreSQL has a database with a German locale, and PgBouncer stands before it.
# packages: locales postgresql pgbouncer
# needs: postgres=german
# release: bookworm
# data: the contents of PostgreSQL database verein
setup() {
	apt-get install -y locales
	sed -i 's/^# de_DE.UTF-8/de_DE.UTF-8/' /etc/locale.gen
	locale-gen
	apt-get install -y postgresql pgbouncer
	echo 'max_connections = 41' >/etc/postgresql/15/main/conf.d/tuning.conf
	systemctl restart postgresql@15-main
	runuser -u postgres -- psql -v ON_ERROR_STOP=1 <<-'END'
		CREATE ROLE verein LOGIN PASSWORD 'Kassenwart-2931';
		CREATE DATABASE verein OWNER verein LOCALE 'de_DE.UTF-8' ENCODING UTF8 TEMPLATE template0;
		\c verein
		CREATE TABLE members AS SELECT 'anna' AS name;
	END
	sed -i 's/^\[databases\]/&\nverein = host=127.0.0.1/' /etc/pgbouncer/pgbouncer.ini
	echo '"verein" "Kassenwart-2931"' >/etc/pgbouncer/userlist.txt
	systemctl restart pgbouncer
}

probe() {
	answer=$(PGPASSWORD=Kassenwart-2931 psql -h 127.0.0.1 -p 6432 -U verein -At \
		-c "SELECT 'a' < 'B', current_setting('max_connections')")
	test "$answer" = 't|41'
}

probe_data() {
	runuser -u postgres -- psql -Atc 'TABLE members' verein | grep anna
}
