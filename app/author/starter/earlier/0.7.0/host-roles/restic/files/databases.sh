# A part of restic-backup. It loads dumps with the loader that a role has put beside its link: NAME.load for NAME.service.
# The name of a dump is TIME.REST, and those of one run have the same time. A loader has two commands:
#   occupied FILE...  prints the databases of these dumps that have tables on this host
#   load FILE...      loads the dumps, and first appends the name of each database to the file in $LOAD_RECORD

dump_name='^[0-9]{8}T[0-9]{6}Z\.[^/]+$'
# The lines for the inventory about the dumps that were just made.
dump_sets=()
# The services whose dumps the restore loads, and the directories with the dumps of what it replaces.
services=()
fresh_dumps=()

loader_of() { echo "/etc/backup-dumps/${1%.service}.load"; }
record_of() { echo "$progress/${1%.service}.loads"; }

# Notes which dumps a service has just made. Its own timer may begin a newer set while restic reads the directory.
note_dump_set() {
	local link=$1 service=${1##*/} directory newest
	[[ -e $(loader_of "$service") && -d $link ]] || return 0
	directory=$(realpath -- "$link")
	newest=$(find "$directory" -maxdepth 1 -printf '%f\n' | grep -E "$dump_name" | sort | tail -n 1) || return 0
	dump_sets+=("dumps $service ${newest%%.*} $directory")
}

# Prints the names of the dumps in a directory of the snapshot, the newest first.
dumps_in() {
	jq -r --arg directory "$1" --arg name "$dump_name" 'select(.type == "file" and .path == $directory + "/" + .name) | .name | select(test($name))' \
		"$work/listing" | sort -r
}

# Usage: choose_set SERVICE TIME DIRECTORY
# Lists the files to load in $work/SERVICE. After a failed backup, a database may have only an older dump.
choose_set() {
	local service=$1 time=$2 directory=$3 name
	local -A chosen=()
	[ -e "$(loader_of "$service")" ] ||
		fail "Nothing was restored, because this host cannot load the dumps of $service. Add its role or run gyrum role update, and apply."
	while IFS= read -r name; do
		[[ $name = "$time".* ]] || has_tag "$incomplete" || continue
		[ -z "${chosen[${name#*.}]-}" ] || continue
		chosen[${name#*.}]=1
		printf '%s\n' "$directory/$name"
	done < <(dumps_in "$directory") >"$work/$service"
	[ ! -s "$work/$service" ] || services+=("$service")
}

# Sets services. For a snapshot whose inventory does not name the dumps of a service, it takes the newest ones.
choose_dumps() {
	local service time directory link newest
	while read -r service time directory; do
		choose_set "$service" "$time" "$directory"
	done < <(inventory_lines "$work/inventory" dumps)
	for link in "${dump_links[@]}"; do
		service=${link##*/}
		[ ! -e "$work/$service" ] || continue
		directory=$(realpath -m -- "$link")
		if [[ ! -e $(loader_of "$service") && $service != postgresql-backup.service && $service != mariadb-backup.service ]]; then
			echo "$service has no loader, so load its dumps in $directory yourself."
			continue
		fi
		newest=$(dumps_in "$directory" | sed -n 1p)
		if [ -n "$newest" ]; then
			choose_set "$service" "${newest%%.*}" "$directory"
		else
			echo "The snapshot has no dumps in $directory, so no database of $service is loaded."
		fi
	done
}

# Usage: call_loader SERVICE COMMAND
call_loader() {
	local files
	mapfile -t files <"$work/$1"
	LOAD_RECORD=$(record_of "$1") "$(loader_of "$1")" "$2" "${files[@]}"
}

# Prints the databases of a service that have tables, except those that an unfinished restore has begun to load.
foreign_databases() {
	touch "$(record_of "$1")"
	call_loader "$1" occupied >"$work/occupied" || fail "The databases of $1 cannot be examined. Start their server, and repeat the command."
	grep -vxFf "$(record_of "$1")" "$work/occupied" || true
}

need_replaceable_databases() {
	local service found
	for service in "${services[@]}"; do
		foreign_databases "$service" >"$work/$service.foreign"
		found+=$(sed "s/.*/ \"&\" (${service%-backup.service})/" "$work/$service.foreign" | tr -d '\n')
	done
	[ -z "${found-}" ] || $may_replace ||
		fail "Nothing was restored, because these databases have tables:$found. To save and replace them, add --replace-databases. To restore only files, add --include PATH."
}

# Sets fresh_dumps. A database that an earlier attempt has loaded in part may fail to be dumped, and must not block the repeat.
dump_present_databases() {
	local service
	for service in "${services[@]}"; do
		if ! systemctl start -- "$service"; then
			[ ! -s "$work/$service.foreign" ] ||
				fail "Nothing was restored, because $service could not save the present databases; see: journalctl -u $service. If one is beyond repair, drop it, and repeat the command."
			echo "The restore goes on, because it replaces only empty databases of $service, and those of an earlier attempt."
		fi
		note_dump_set "/etc/backup-dumps/$service"
		fresh_dumps+=("$(realpath -e -- "/etc/backup-dumps/$service")")
	done
}

# These databases are saved now, so a repeat may replace them, even if loading the others has broken their views.
record_permitted_databases() {
	local service
	for service in "${services[@]}"; do
		cat "$work/$service.foreign" >>"$(record_of "$service")"
	done
}

load_databases() {
	local service found rest=("${services[@]%-backup.service}")
	for service in "${services[@]}"; do
		remains "load the databases of ${rest[*]}"
		found=$(foreign_databases "$service")
		[ -z "$found" ] || fail "These databases have got tables during the restore: ${found//$'\n'/, }. Stop their applications, and repeat the command with --replace-databases."
		call_loader "$service" load || fail "Not all dumps of $service were loaded, so the backups still wait. Remove the cause, and repeat the command."
		rest=("${rest[@]:1}")
	done
}
