# A part of restic-backup. A database that is written while restic reads it cannot be restored. So
# restic runs in a mount namespace in which a consistent copy lies over each SQLite database in use.

copies=/var/cache/restic-backup/sqlite
# The result of each database that has been examined:
#   copied      restic gets the copy
#   unreadable  SQLite cannot read it, which matters only if something writes it during the backup
# Any other result is the reason why the database may be inconsistent in the snapshot.
declare -A copy_result=()

# Sets search to the arguments with which find visits the role's paths. It stays out of what is
# plainly excluded, because that may be large, or hang.
prepare_search() {
	local path pattern real pruned=(-false)
	search=()
	for path in "${paths[@]}"; do
		real=$(realpath -eq -- "$path") || continue
		search+=("$real")
		[ ! -f "$real" ] || search+=("$real-wal")
	done

	for path in "$copies" "$repository" /etc/backup-dumps/*.data; do
		[[ $path != /* ]] || pruned+=(-o -path "$(as_pattern "$(realpath -m -- "$path")")")
	done
	for pattern in "${patterns[@]%/}"; do
		if [[ $pattern != */* ]]; then
			pruned+=(-o -name "$pattern")
		elif [[ $pattern = /* && $pattern != *[*?]* ]]; then
			pruned+=(-o -path "$pattern")
		fi
	done

	[ ${#search[@]} = 0 ] || search+=(\( "${pruned[@]}" \) -prune -o)
}

# Succeeds for an SQLite database. An encrypted one shows only by its write-ahead log.
is_database() {
	local start LC_ALL=C
	[[ -f $1 && ! -L $1 ]] || return 1
	IFS= read -r -d '' -n 16 start 2>/dev/null <"$1" || return 1
	[ "$start" = 'SQLite format 3' ] || is_sqlite "$1-wal"
}

# Usage: find_databases TEST...
# Sets found to the databases that pass a test of find, or whose journal does. restic reports what
# cannot be read.
find_databases() {
	local file
	found=()
	[ ${#search[@]} != 0 ] || return 0

	while IFS= read -r -d '' file; do
		if is_database "$file" && ! is_excluded "$file"; then
			found+=("$file")
		fi
	done < <(
		export LC_ALL=C
		find "${search[@]}" -type f -size +0 \( "$@" \) -print0 2>/dev/null |
			sed -zE 'p; s/-(wal|journal)$//' | sort -zu
	)
}

# Succeeds if a copy would leave a tenth of its file system free, or a gigabyte.
has_room_for() {
	local size log free total block
	size=$(stat -c %s -- "$1") || return
	log=$(stat -c %s -- "$1-wal" 2>/dev/null) || log=0
	read -r free total block < <(stat -f -c '%a %b %S' -- "$copies")

	local left=$((free * block - size - log))
	((left > total * block / 10 || left > 1 << 30))
}

# Usage: run_sqlite DATABASE COPY
# SQLite runs as the owner of the database, so that the program can use any journal that it creates.
# The capability lets it reach a place such as Docker's volumes.
run_sqlite() {
	local user group access=(-readonly)
	read -r user group < <(stat -c '%u %g' -- "$1") || return
	chown "+$user" "$2" || return

	# A reader would leave a new log behind. A writer might roll back or merge a journal that is in use.
	if [[ ! -e $1-wal && ! -e $1-journal && $(od -An -j18 -N1 -tu1 -- "$1") -eq 2 ]]; then
		access=()
	fi

	# Without the transaction, the copy would start again after each write.
	env -i PATH="$PATH" setpriv --reuid="$user" --regid="$group" --clear-groups \
		--inh-caps=+dac_read_search --ambient-caps=+dac_read_search \
		sqlite3 -init /dev/null -bail -nofollow "${access[@]}" "$1" '.timeout 30000' \
		'BEGIN; PRAGMA schema_version' ".backup --async $2" </dev/null >/dev/null
}

# Copies a database, and sets its result.
copy_database() {
	local file=$1 copy=$copies/${#copy_result[@]} status=0
	if ! unshare --mount true; then
		copy_result[$file]='this host permits no mount namespace'
		return
	elif ! mkdir -p "$copies" || ! has_room_for "$file" || ! touch "$copy"; then
		copy_result[$file]="${copies%/*} has no room for a copy"
		return
	fi

	run_sqlite "$file" "$copy" && cp -a --attributes-only -- "$file" "$copy" || status=$?
	case $status in
	0)
		copy_result[$file]=copied
		printf '%s\0' "$copy" "$file" >>"$work/copied"
		return
		;;
	5) copy_result[$file]='its program keeps it locked' ;;
	# SQLite's codes for a file that needs a recovery, is damaged, cannot be opened, or is encrypted
	8 | 11 | 14 | 26) copy_result[$file]=unreadable ;;
	*) copy_result[$file]="the copy has failed with the exit code $status" ;;
	esac
	rm -f "$copy"
}

# Usage: mount_copies WORK
# It runs in restic's namespace, and lists the journals that restic must leave out. Through the
# descriptor, a mount cannot follow a symlink that has taken the place of a database. Only the older
# system call of mount accepts such a target.
mount_copies() {
	local copy file pattern LC_ALL=C
	while IFS= read -r -d '' copy && IFS= read -r -d '' file; do
		[ -f "$file" ] || continue
		if {
			[ "$(readlink /proc/self/fd/3 && echo .)" = "$file"$'\n.' ] &&
				LIBMOUNT_FORCE_MOUNT2=always mount --no-canonicalize --bind "$copy" /proc/self/fd/3
		} 3<"$file"; then
			pattern=$(printf %s "$file" | as_patterns | sed -z 's/\$/$$/g; s/\n/?/g')
			printf '%s\n' "$pattern"-{wal,shm,journal}
		else
			printf '%s\0' "$file" >>"$1/unmounted"
		fi
	done <"$1/copied" >"$1/left-out"
}

# Usage: with_copies ARGUMENT...
# It is like with_lock.
with_copies() {
	local restic=("${restic[@]}") script
	if [ -e "$work/copied" ]; then
		# shellcheck disable=SC2016 # the new shell expands them
		script=$(declare -f as_patterns mount_copies)'; mount_copies "$0" && exec "$@"'
		restic=(unshare --mount --propagation slave bash -c "$script" "$work" "${restic[@]}")
		set -- "$1" --exclude-file="$work/left-out" "${@:2}"
	fi
	with_lock "$@"
}

# Sets late to the databases that were written during the backup, and that had seemed to be idle.
find_late_writes() {
	local file found
	late=()
	find_databases -newer "$work/started"
	for file in "${found[@]}"; do
		case ${copy_result[$file]-} in
		'') late+=("$file") ;;
		unreadable) copy_result[$file]='it was written, and sqlite3 cannot read it' ;;
		esac
	done
}

# Usage: back_up_consistently TAG ARGUMENT...
# Runs restic backup, and returns its exit code. A database that has been idle for two days needs no
# copy. If one wakes up meanwhile, a second snapshot replaces the first.
back_up_consistently() {
	local tag=$1 search found late file first status=0
	set -- backup "--exclude=$(as_pattern "$(realpath -m -- "$copies")")" "${@:2}"
	rm -rf "$copies" # a killed backup leaves them
	prepare_search

	touch "$work/started"
	find_databases -mtime -2 -o -name '*-wal'
	for file in "${found[@]}"; do
		copy_database "$file"
	done
	with_copies "$@" || status=$?
	find_late_writes

	if [[ ${#late[@]} != 0 && $status = [03] ]]; then
		echo "The backup is repeated, because these databases were written meanwhile: ${late[*]}"
		first=$(with_lock snapshots --json --host="$host" --tag="$tag" | jq -r '.[0].id // empty')
		for file in "${late[@]}"; do
			copy_database "$file"
		done

		status=0
		with_copies "$@" || status=$?
		find_late_writes
		[[ -z $first || $status != [03] ]] || discard_snapshot "$first"
	fi

	for file in "${late[@]}"; do
		copy_result[$file]='it was first written during the backup'
	done
	if [ -e "$work/unmounted" ]; then
		while IFS= read -r -d '' file; do
			copy_result[$file]='its copy could not be mounted'
		done <"$work/unmounted"
	fi
	rm -rf "$copies"
	return $status
}

# Fails if a database was saved as it is, unless the role's values accept that.
need_copies() {
	local file accepted missing=''
	for accepted in "${accept_no_dumps[@]}"; do
		[[ $accepted != /* ]] || copy_result[$(realpath -m -- "$accepted")]=copied
	done

	for file in "${!copy_result[@]}"; do
		[[ ${copy_result[$file]} != @(copied|unreadable) ]] || continue
		[ ! -e "$file" ] || missing+=", $file (${copy_result[$file]})"
	done
	[ -z "$missing" ] || fail "The snapshot has these SQLite databases as they were, so they may be inconsistent:" \
		"${missing#, }. Remove the cause, or list the path in the value restic.accept_no_dumps."
}
