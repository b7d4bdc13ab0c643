# DokuWiki registers itself with Apache under a chosen path. Nobody may sign up, and cron empties its old cache.
# packages: apache2 libapache2-mod-php dokuwiki cron
# needs: web=apache
# data: /var/lib/dokuwiki
# set: kept back
setup() {
	apt-get install -y apache2 libapache2-mod-php
	debconf-set-selections <<-'END'
		dokuwiki dokuwiki/system/configure-webserver multiselect apache2
		dokuwiki dokuwiki/system/documentroot string /wiki
		dokuwiki dokuwiki/system/accessible select global
		dokuwiki dokuwiki/wiki/title string Workshop handbook
		dokuwiki dokuwiki/wiki/policy select public
		dokuwiki dokuwiki/wiki/password password Lathe-and-drill-36
		dokuwiki dokuwiki/wiki/confirm password Lathe-and-drill-36
	END
	apt-get install -y --no-install-recommends dokuwiki cron
	cat >/etc/dokuwiki/local.protected.php <<-'END'
		<?php
		$conf['start'] = 'welcome';
		$conf['disableactions'] = 'register';
		$conf['updatecheck'] = 0;
	END
	echo '40 4 * * 0 www-data find /var/lib/dokuwiki/data/cache -type f -mtime +30 -delete' >/etc/cron.d/wiki-cache
	echo 'Wear goggles.' | runuser -u www-data -- tee /var/lib/dokuwiki/data/pages/safety.txt
	systemctl restart apache2
}

probe() {
	curl -sL http://127.0.0.1/wiki/doku.php | grep '<title>welcome .Workshop handbook'
	curl -s 'http://127.0.0.1/wiki/doku.php?do=register' | grep -i 'disabled: register'
	grep -q dokuwiki /etc/cron.d/wiki-cache
}

probe_data() {
	curl -s 'http://127.0.0.1/wiki/doku.php?id=safety&do=export_raw' | grep goggles
}

after_upgrade() {
	a2dismod php8.2
	a2enmod php8.4
}
