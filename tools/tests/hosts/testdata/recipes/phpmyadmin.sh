# phpMyAdmin registers itself with Apache, and creates its own database.
# packages: apache2 libapache2-mod-php mariadb-server phpmyadmin
# needs: web=apache
setup() {
	apt-get install -y apache2 libapache2-mod-php mariadb-server
	debconf-set-selections <<-'END'
		phpmyadmin phpmyadmin/reconfigure-webserver multiselect apache2
		phpmyadmin phpmyadmin/dbconfig-install boolean true
	END
	apt-get install -y phpmyadmin
	echo '<?php $cfg["Servers"][1]["verbose"] = "the club"; $cfg["TitleDefault"] = "Club";' \
		>/etc/phpmyadmin/conf.d/club.php
	systemctl restart apache2
}

probe() {
	curl -s http://127.0.0.1/phpmyadmin/ | grep -q 'name="pma_username"'
	. /etc/dbconfig-common/phpmyadmin.conf
	mariadb -u"$dbc_dbuser" -p"$dbc_dbpass" -e 'SELECT COUNT(*) FROM pma__bookmark' phpmyadmin
}

after_upgrade() {
	a2dismod php8.2
	a2enmod php8.4
}
