package services

// phpTrial returns a script that parses the INI files of a server API. PHP itself only logs a syntax error, and ignores the rest of the file.
func phpTrial(api string) string {
	const parse = `foreach (array_slice($argv, 1) as $f) { if (is_file($f) && parse_ini_file($f) === false) exit(1); }`
	return "php{1} -n -d display_errors=stderr -r '" + parse + "' /etc/php/{1}/" + api + "/php.ini /etc/php/{1}/" + api + "/conf.d/*.ini"
}

// redisTrial starts a server without data, because Redis has no test and finds some mistakes only late in its start.
const redisTrial = `empty=$(mktemp -d) || exit
redis-server /etc/redis/redis.conf --dir "$empty" --daemonize no --supervised no --loglevel notice --logfile "" >"$empty/log" 2>&1 &
server=$!
until grep -qi 'ready to accept' "$empty/log"; do
	kill -0 $server 2>/dev/null || { tail -n 4 "$empty/log" >&2; exit 1; }
	sleep 0.05
done
kill -9 $server`

// logrotateTrial reports mistakes in the configuration. It disregards logs that do not exist yet, for which logrotate fails too.
const logrotateTrial = `! logrotate --debug /etc/logrotate.conf 2>&1 | grep -E '^error: ([^ ]+:[0-9]+|found error in)' >&2`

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
