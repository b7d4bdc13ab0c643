# A part of restic-backup. It loads dumps with the loader that a role has put beside its link: NAME.load for NAME.service.
# The name of a dump is TIME.REST, and those of one run have the same time. A loader has two commands:
#   occupied FILE...  prints the databases of these dumps that have tables on this host
#   load FILE...      loads the dumps, and first appends the name of each database to the file in $LOAD_RECORD
#
# The directory in $LOAD_RESULTS has a file with the name and the result of each dump:
#   loaded    a repeat skips the dump
#   errors    only --replace-databases loads it again, since it may have been repaired by hand
#   tables    the loader has more to do, but will not replace the database again
#   occupied  the database has tables that are not from this restore
# A dump without a result is yet to be loaded. If the word "shared" follows, the loader gets that
# dump again whenever it gets another one.

dump_name='^[0-9]{8}T[0-9]{6}Z\.[^/]+$'
# The lines for the inventory about the dumps that were just made.
dump_sets=()
# The services whose dumps the snapshot has, those with dumps that remain to be loaded, and the
# directories with the dumps of what the restore replaces.
services=()
loading=()
fresh_dumps=()

loader_of() { echo "/etc/backup-dumps/${1%.service}.load"; }
record_of() { echo "$steps/${1%.service}.loads"; }
# Usage: result_file SERVICE FILE
result_file() { printf '%s\n' "$steps/$1/${2##*/}"; }
result_of() { cat -- "$(result_file "$@")" 2>/dev/null || true; }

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

# Usage: call_loader SERVICE COMMAND FILE...
call_loader() { LOAD_RECORD=$(record_of "$1") LOAD_RESULTS=$steps/$1 "$(loader_of "$1")" "${@:2}"; }

# Usage: foreign_databases SERVICE FILE...
# Prints the databases that have tables, except those that an unfinished restore may replace.
foreign_databases() {
	touch "$(record_of "$1")"
	call_loader "$1" occupied "${@:2}" >"$work/occupied" ||
		fail "The databases of $1 cannot be examined. Start their server, and repeat the command."
	grep -vxFf "$(record_of "$1")" "$work/occupied" || true
}

# Usage: choose_rest SERVICE true|false
# Sets rest to the dumps that remain. With false, it spares each database that may have new data.
choose_rest() {
	local service=$1 takes_all=$2 files file result found shared=()
	rest=()
	mkdir -p "$steps/$service"
	mapfile -t files <"$work/$service"

	for file in "${files[@]}"; do
		result=$(result_of "$service" "$file")
		case $result,$takes_all in
		tables,*) rest+=("$file") ;;
		loaded* | errors*,false) [[ $result != *shared ]] || shared+=("$file") ;;
		*)
			found=''
			$takes_all || found=$(foreign_databases "$service" "$file") || exit
			rm -f -- "$(result_file "$service" "$file")"
			if [ -n "$found" ]; then
				echo occupied >"$(result_file "$service" "$file")"
			else
				rest+=("$file")
			fi
			;;
		esac
	done
	[ ${#rest[@]} = 0 ] || rest+=("${shared[@]}")
}

# Sets loading. A first attempt refuses a database that has tables. A repeat loads the others.
need_replaceable_databases() {
	local service found rest takes_all=true
	! $has_files || takes_all=$may_replace

	for service in "${services[@]}"; do
		choose_rest "$service" "$takes_all"
		[ ${#rest[@]} != 0 ] || continue
		loading+=("$service")
		foreign_databases "$service" "${rest[@]}" >"$work/$service.foreign"
		found+=$(sed "s/.*/ \"&\" (${service%-backup.service})/" "$work/$service.foreign" | tr -d '\n')
	done
	[ -z "${found-}" ] || $may_replace || $has_files ||
		fail "Nothing was restored, because these databases have tables:$found. To save and replace them, add --replace-databases. To restore only files, add --include PATH."
}

# Sets fresh_dumps. A database that an earlier attempt has loaded in part may fail to be dumped, and must not block the repeat.
dump_present_databases() {
	local service
	for service in "${loading[@]}"; do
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
	$may_replace || return 0
	for service in "${loading[@]}"; do
		cat "$work/$service.foreign" >>"$(record_of "$service")"
	done
}

load_dumps() {
	local service=$1 rest file files=()
	choose_rest "$service" false
	[ ${#rest[@]} != 0 ] || return 0

	# A dump may have been deleted since an earlier attempt has restored it.
	for file in "${rest[@]}"; do
		if [ ! -e "$file" ]; then
			with_lock dump "$snapshot_id" "$file" >"$steps/${file##*/}"
			file=$steps/${file##*/}
		fi
		files+=("$file")
	done

	# A loader need not write results, so its success counts for all dumps that have none.
	if call_loader "$service" load "${files[@]}" 2>&1 | tee -a "$steps/log"; then
		for file in "${files[@]}"; do
			[ -n "$(result_of "$service" "$file")" ] || echo loaded >"$(result_file "$service" "$file")"
		done
	fi
	# The loader was not interrupted, so applications may now use whatever it has left.
	: >"$(record_of "$service")"
}

load_databases() {
	local service names=("${loading[@]%-backup.service}")
	for service in "${loading[@]}"; do
		remains "load the databases of ${names[*]}, which saves and replaces those that it has not finished"
		load_dumps "$service"
		names=("${names[@]:1}")
	done
}

# Fails with the dumps that are not loaded without errors, and with the next step.
need_loaded_databases() {
	local service file name missing='' held='' repeat="restic-backup restore ${snapshot_id:0:8}"
	for service in "${services[@]}"; do
		while IFS= read -r file; do
			name=${file##*/}
			name="${name#*.} (${service%-backup.service})"
			case $(result_of "$service" "$file") in
			loaded*) ;;
			errors*) held+=", $name was loaded with errors" ;;
			occupied) held+=", $name is not loaded over a database that has tables" ;;
			*) missing+=", $name" ;;
			esac
		done <"$work/$service"
	done
	[ -n "$missing$held" ] || return 0

	echo "The restore is unfinished, so the backups still wait." >&2
	[ ! -s "$steps/log" ] || echo "The messages of all attempts are in $steps/log." >&2
	[ -z "$held" ] || echo "These dumps need your attention: ${held#, }." >&2
	if [ -n "$missing" ]; then
		remains "load ${missing#, }${held:+, and}${held#,}"
		fail "These dumps are not loaded: ${missing#, }. Remove the cause. The next command loads only them: $repeat"
	fi

	remains "be completed by hand: ${held#, }" 'repair these databases, and then run restic-backup resume'
	echo 'To save and replace only these databases, with what was written to them since, add --replace-databases.' >&2
	fail 'To keep them, repair them by hand, and then run: restic-backup resume'
}
