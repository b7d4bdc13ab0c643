# nginx hands PHP to the default pool of PHP-FPM. Modules are switched off and on, and the limits for uploads rise.
# packages: nginx php-fpm php-apcu php-sqlite3
# needs: web=nginx
# set: kept back
# release: bookworm
setup() {
	apt-get install -y nginx php-fpm php-apcu php-sqlite3
	phpdismod ffi ftp
	phpdismod -s fpm exif
	printf '; priority=90\napc.shm_size=12M\ndate.timezone=Europe/Lisbon\n' >/etc/php/8.2/mods-available/gallery.ini
	phpenmod gallery
	sed -i 's/^upload_max_filesize = .*/upload_max_filesize = 24M/; s/^post_max_size = .*/post_max_size = 25M/' \
		/etc/php/8.2/fpm/php.ini
	mkdir -p /var/www/gallery
	cat >/var/www/gallery/index.php <<-'END'
		<?php
		foreach (['apcu', 'pdo_sqlite', 'FFI', 'ftp', 'exif'] as $name) echo (int) extension_loaded($name);
		foreach (['apc.shm_size', 'date.timezone', 'upload_max_filesize'] as $name) echo ' ', ini_get($name);
	END
	chown -R www-data:www-data /var/www/gallery
	cat >/etc/nginx/sites-available/gallery <<-'END'
		server {
		  listen 8092;
		  root /var/www/gallery;
		  index index.php;
		  client_max_body_size 25m;
		  location ~ \.php$ {
		    include snippets/fastcgi-php.conf;
		    fastcgi_pass unix:/run/php/php8.2-fpm.sock;
		  }
		}
	END
	ln -s /etc/nginx/sites-available/gallery /etc/nginx/sites-enabled/
	systemctl restart php8.2-fpm nginx
}

probe() {
	test "$(curl -s http://127.0.0.1:8092/)" = '11000 12M Europe/Lisbon 24M'
	php -m | grep exif
}
