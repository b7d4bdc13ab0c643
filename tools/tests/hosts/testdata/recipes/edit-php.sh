# PHP's command line gets a time zone. ucf manages that file, and no service reads it.
# packages: php-cli
# set: one edit
setup() {
	apt-get install -y --no-install-recommends php-cli
	sed -i 's|^;date.timezone =.*|date.timezone = Europe/Oslo|' /etc/php/*/cli/php.ini
}

probe() {
	php -r 'echo get_cfg_var("date.timezone");' | grep Europe/
}

after_upgrade() { setup; }
