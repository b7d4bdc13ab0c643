# A part of restic-backup. It keeps a restore away from the files that running programs write to.

# Sets writer_of, which has a process ID for each path of the snapshot or stale journal that is open
# for writing, and has_stderr. It compares inodes, because a container has other paths.
find_writers() {
	local inode process descriptor path
	local -A process_of=() is_stderr=()
	declare -gA writer_of=() has_stderr=()

	# The mode of such a link shows how the file is open. Processes end meanwhile, and the server of
	# an unrelated file may be down.
	while IFS=/ read -r inode _ process descriptor; do
		process_of[$inode]=${process_of[$inode]-$process}
		[ "$descriptor" != fd/2 ] || is_stderr[$inode]=1
	done < <(find /proc/[0-9]*/{fd,map_files} -lname '/*' -perm -u=w \
		-exec stat --cached=always -L -c %d:%i%n {} + 2>/dev/null)

	while IFS=/ read -r -d '' inode path; do
		[[ -n ${process_of[$inode]-} && -f /$path ]] || continue
		path=/$path
		writer_of[${path#"$target"}]=${process_of[$inode]}
		has_stderr[${path#"$target"}]=${is_stderr[$inode]-}
	done < <(cat "$work/overwritten" "$work/journals" | xargs -0 -r stat --printf '%d:%i%n\0' -- 2>/dev/null)
}

# Sets neighbours, which has a process ID for each file other than a log that is open for writing in
# a directory in which the restore writes. It adds the deleted ones to writer_of, because their
# program would not use the restored file.
find_neighbours() {
	local inode process path name directory
	local -A directory_at=() inode_of=()
	declare -gA neighbours=()
	while IFS=/ read -r -d '' inode path; do
		directory_at[$inode]=/$path
	done < <(sed -zn '/^file/p' "$work/changed" | paths_of | sed -z 's,[^/]*$,,' | sort -zu | below_target |
		xargs -0 -r stat --printf '%d:%i%n\0' -- 2>/dev/null)

	while IFS=/ read -r -d '' _ _ process _ path; do
		path=/$path
		directory=/proc/$process/root${path%/*}/
		[ -n "${inode_of[$directory]-}" ] ||
			inode_of[$directory]=$(timeout 5 stat --cached=always -c %d:%i -- "$directory" 2>/dev/null || echo gone)
		inode=${inode_of[$directory]}
		[[ -n ${directory_at[$inode]-} || $inode = gone ]] || continue

		path=${directory_at[$inode]-${path%/*}/}${path##*/}
		[[ $path = "$target"/* ]] || continue
		path=${path#"$target"}
		name=${path% (deleted)}
		! is_log "$name" || continue
		[ "$name" = "$path" ] || writer_of[$name]=$process
		[ "$inode" = gone ] || neighbours[$path]=$process
	done < <(find /proc/[0-9]*/fd -lname '/*' ! -lname '/dev/*' ! -name 2 -perm -u=w -printf '%h%l\0' 2>/dev/null)
}

# A database may have moved on to a file that the snapshot lacks, as Redis does.
warn_of_neighbours() {
	local path process
	local -A file_of=()
	find_neighbours
	for path in "${!neighbours[@]}"; do
		[ -n "${writer_of[$path]-}" ] || file_of[${neighbours[$path]}]=$target$path
	done

	for process in "${!file_of[@]}"; do
		echo "Warning: ${file_of[$process]} is open for writing beside restored files. If they belong together," \
			"new data is being lost: stop $(describe_process "$process"), and restore them again." >&2
	done
}

program_of() { cat "/proc/$1/comm" 2>/dev/null || true; }

# Prints what the user must stop in order to end a process.
describe_process() {
	local groups process name
	local container='docker[-/]([0-9a-f]{64})' unit='/system\.slice/([^/]+\.slice/)*([^/]+\.service)'
	process="the process $1 ($(program_of "$1"))"
	groups=$(grep -sE '^0::|:name=systemd:' "/proc/$1/cgroup") || true

	if [[ $groups =~ $container ]]; then
		name=$(timeout 60 docker inspect --format '{{.Name}}' "${BASH_REMATCH[1]}") || name=${BASH_REMATCH[1]:0:12}
		echo "the container ${name#/}"
	elif [[ $groups =~ $unit && ${BASH_REMATCH[2]} != @(ssh|cron|atd).service ]]; then
		echo "the unit ${BASH_REMATCH[2]} with $process"
	else
		echo "$process"
	fi
}

# A name is not enough, because databases call their binary journals logs too, and number them.
is_log() {
	local log_name='/logs?/|[/._-]log([._-][0-9][^/]*|\.txt)?$' numbered='/0[0-9]+\.log$'
	if [[ $1 = /var/log/* || -n ${has_stderr[$1]-} ]]; then
		! is_sqlite "$target$1" || return 1
		return 0
	fi

	[[ ${1,,} =~ $log_name && ! $1 =~ $numbered ]] || return 1
	[ ! -f "$target$1" ] || [ "$(tail -c 65536 -- "$target$1" | tr -cd '\0' | wc -c)" = 0 ]
}

# Prints the open files that the restore would change or remove. SQLite's journals are a part of
# their database.
endangered_files() {
	local path
	[ ${#writer_of[@]} != 0 ] || return 0
	while IFS= read -r -d '' path; do
		[ -z "${writer_of[${path:-/}]-}" ] || printf '%s\0' "$path"
	done < <({
		paths_of <"$work/changed"
		printf '%s\0' "${journals[@]#"$target"}"
	} | sed -znE 'p; s/-(wal|shm|journal)$//p') | sort -zu
}

# Sets skipped, which has the reason for each open file that stays. It fails for any other open one.
need_no_writers() {
	local path process
	local -A file_of=()
	declare -gA skipped=()
	find_writers
	find_neighbours
	endangered_files >"$work/endangered"

	while IFS= read -r -d '' path; do
		process=${writer_of[$path]}
		if [[ $(program_of "$process") = @(dockerd|containerd) ]]; then
			skipped[$path]="it is Docker's own"
		elif is_log "$path"; then
			skipped[$path]="it is an open log of $(describe_process "$process")"
		else
			file_of[$process]=${file_of[$process]-$target$path}
		fi
	done <"$work/endangered"
	[ ${#file_of[@]} != 0 ] || return 0

	for process in "${!file_of[@]}"; do
		echo "${file_of[$process]} is open for writing. Stop $(describe_process "$process")."
	done | sort >&2
	[ -z "$saved" ] || discard_snapshot "$saved"
	fail 'Nothing was restored, because running programs would lose data. Stop them and repeat the command,' \
		'or select only other files with --include.'
}
