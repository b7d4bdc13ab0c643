# Apache changes from mod_php to PHP-FPM and the event MPM. A pool runs under a system account.
# packages: apache2 libapache2-mod-php php-fpm
# needs: web=apache
# release: bookworm
setup() {
	apt-get install -y apache2 libapache2-mod-php
	apt-get install -y php-fpm
	a2dismod php8.2 mpm_prefork
	a2enmod mpm_event proxy_fcgi setenvif
	a2enconf php8.2-fpm

	useradd -r -d /var/www/tools tools
	install -d -o tools -g tools /var/lib/tools/sessions
	mkdir -p /var/www/tools
	echo '<?php session_start(); echo posix_getpwuid(posix_geteuid())["name"], " ", session_status();' \
		>/var/www/tools/index.php
	cat >/etc/php/8.2/fpm/pool.d/tools.conf <<-'END'
		[tools]
		user = tools
		group = tools
		listen = /run/php/tools.sock
		listen.owner = www-data
		pm = ondemand
		pm.max_children = 2
		php_admin_value[session.save_path] = /var/lib/tools/sessions
	END
	cat >/etc/apache2/conf-available/tools.conf <<-'END'
		Alias /tools /var/www/tools
		<Directory /var/www/tools>
		<FilesMatch "\.php$">
		SetHandler "proxy:unix:/run/php/tools.sock|fcgi://tools"
		</FilesMatch>
		</Directory>
	END
	a2enconf tools
	systemctl restart php8.2-fpm apache2
}

probe() {
	test "$(curl -s http://127.0.0.1/tools/index.php)" = 'tools 2'
	apache2ctl -M | grep mpm_event
}
