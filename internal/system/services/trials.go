package services

// phpTrial returns a script that parses the INI files of a server API. PHP itself only logs a syntax error, and ignores the rest of the file.
func phpTrial(api string) string {
	const parse = `foreach (array_slice($argv, 1) as $f) { if (is_file($f) && parse_ini_file($f) === false) exit(1); }`
	return "php{1} -n -d display_errors=stderr -r '" + parse + "' /etc/php/{1}/" + api + "/php.ini /etc/php/{1}/" + api + "/conf.d/*.ini"
}

// redisTrial starts a server without data, because Redis has no test and finds some mistakes only late in its start. It reports
// an unreadable include in the log that its configuration names.
const redisTrial = `empty=$(mktemp -d) || exit
redis-server /etc/redis/redis.conf --dir "$empty" --daemonize no --supervised no --loglevel notice --logfile "" >"$empty/log" 2>&1 &
server=$!
until grep -qi 'ready to accept' "$empty/log"; do
	kill -0 $server 2>/dev/null || { tail -n 4 "$empty/log" | grep . >&2 || tail -qn 1 /var/log/redis/redis-server.log >&2; exit 1; }
	sleep 0.05
done
kill -9 $server`

// logrotateTrial reports every error but those about a log that does not exist yet, or that --debug has only pretended to rotate.
const logrotateTrial = `! logrotate --debug /etc/logrotate.conf 2>&1 | grep '^error: ' |
	grep -vE '^error: (stat of|error opening|unable to open) .*: No such file or directory$' >&2`

const asPostgres = "setpriv --reuid=postgres --regid=postgres --init-groups "

// postgresTrial starts a server on a data directory that has only a control file. The server reads its certificate and pg_hba.conf, which
// no option tests, and then fails in its startup process.
const postgresTrial = `server="` + asPostgres + `/usr/lib/postgresql/{1}/bin/postgres -D /etc/postgresql/{1}/{2}"
data=$($server -C data_directory) && empty=$(mktemp -d) || exit
cd "$data" && find pg_* -maxdepth 1 -type d -exec mkdir -p "$empty/{}" ';' || exit
cp --parents PG_VERSION global/pg_control postgresql*.conf "$empty" && chown -R postgres: "$empty" || exit
output=$($server -c data_directory="$empty" -c external_pid_file="$empty/pid" -c unix_socket_directories="$empty" -c listen_addresses= \
	-c logging_collector=off -c log_destination=stderr -c log_min_messages=warning -c lc_messages=C -c huge_pages=off -c shared_buffers=16MB \
	-c shared_memory_type=mmap -c dynamic_shared_memory_type=sysv -c restart_after_crash=off 2>&1)
case $output in *"startup process"*) exit 0 ;; esac
echo "$output" | grep -vE 'starting PostgreSQL|listening on|is shut down' >&2
exit 1`

// pairFunction defines "pair CERTIFICATE [KEY]" for the programs whose tests do not load a certificate.
const pairFunction = `pair() {
	test -n "$1" && command -v openssl >/dev/null || return 0
	grep -qs ENCRYPTED "${2:-$1}" && return 0
	public=$(openssl x509 -noout -pubkey -in "$1" 2>/dev/null) || { echo "$1 is missing, unreadable or not a certificate" >&2; exit 1; }
	test "$public" = "$(openssl pkey -pubout -in "${2:-$1}" 2>/dev/null)" || { echo "${2:-$1} does not have the key of $1" >&2; exit 1; }
}
`

// postfixTrial tests certificates and tables. Postfix starts without them, and then offers no TLS or refuses all mail. A table that has
// only its source gets a warning instead.
const postfixTrial = pairFunction + `for kind in "" ec; do
	certificate=$(postconf -hx smtpd_tls_${kind}cert_file)
	test "$certificate" = none || pair "$certificate" "$(postconf -hx smtpd_tls_${kind}key_file)"
done
chain=$(postconf -hx smtpd_tls_chain_files | tr , ' ')
test -z "$chain" || { cat $chain >/tmp/smtpd_tls_chain_files && pair /tmp/smtpd_tls_chain_files; } || exit
tables=$(postconf -nx | grep -vE '^([a-z_]*_cache_|address_verify_map)' | grep -oE '\b(hash|btree|lmdb|cdb|texthash|regexp|pcre|cidr):/[^ ,}]+')
for table in $tables; do
	file=${table#*:}
	test -e "$file" -o -e "$file.db" -o -e "$file.${table%%:*}" || { echo "the table $table does not exist" >&2; exit 1; }
	case $table in regexp:* | pcre:* | cidr:* | texthash:*)
		! postmap -q test "$table" 2>&1 | grep -E 'skipping|error:|fatal:' >&2 || exit 1
	esac
done`

// dovecotTrial reads the settings of both Dovecot 2.3 and 2.4.
const dovecotTrial = pairFunction + `first() { doveconf -nP | sed -nE "s/^ *(ssl_$1|ssl_server_$1_file|$1_file) = <?(\/.*)/\2/p" | head -n 1; }
test "$(doveconf -h ssl)" = no || pair "$(first cert)" "$(first key)"`

const mariadbTrial = pairFunction + `last() { my_print_defaults --mysqld | sed -n "s/^--ssl[-_]$1=\//\//p" | tail -n 1; }
pair "$(last cert)" "$(last key)"`

const unboundTrial = pairFunction + `cd /etc/unbound && pair "$(unbound-checkconf -o tls-service-pem)" "$(unbound-checkconf -o tls-service-key)"`

// bindTrial repeats the test as the user that named becomes before it reads its configuration.
const bindTrial = `case " $OPTIONS " in *" -u bind "*) setpriv --reuid=bind --regid=bind --init-groups named-checkconf -z ;; esac`

// fpmSocketsTrial finds a socket whose directory is missing, for which a reload ends PHP-FPM. The unit creates /run/php.
const fpmSocketsTrial = `php-fpm{1} -tt 2>&1 | sed -n 's|.*[[:space:]]listen = \(/.*\)/[^/]*$|\1|p' | while read -r directory; do
	test -d "$directory" -o "$directory" = /run/php || { echo "the directory of a socket is missing: $directory" >&2; exit 1; }
done`

// sudoTrial finds a changed file that sudo ignores because of its owner or mode. Other files do not
// count, or one that is ignored already would fail every test.
const sudoTrial = `for file; do
	test -f "$file" || continue
	test -z "$(find -L "$file" ! -uid 0 -o -perm -002 -o -perm -020 ! -gid 0)" && continue
	printf '%s\n' "$file: sudo ignores a file unless it belongs to root, and only root may write it" >&2
	exit 1
done`
