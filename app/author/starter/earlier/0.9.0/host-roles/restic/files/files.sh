# A part of restic-backup. It restores files, and first saves those that it overwrites.

# The files with SSH keys, and the directories above selected files, that an unfinished restore
# creates. They may be incomplete, so a repeat does not spare them.
new_paths=$progress/new-keys

select_entries() {
	jq -nj --arg includes "$(printf '%s\n' "${includes[@]}")" \
		--arg excludes "$(printf '%s\n' "${excludes[@]}" "${left_out[@]}")" \
		-f /usr/local/lib/restic-backup/entries.jq "$work/listing" >"$work/entries"
}

# Without its write-ahead log, an included SQLite database would lack its last transactions.
include_logs() {
	local log
	[ ${#includes[@]} != 0 ] || return 0
	while IFS= read -r log; do
		if has_entry "${log%-wal}" && ! has_entry "$log"; then
			includes+=("${log//[][*\\]/?}")
			select_entries
		fi
	done < <(jq -r 'select(.type == "file") | .path | select(test("\\A/.*-wal\\z"))' "$work/listing")
}

# Writes the entries that the restore selects to $work/entries. The state of restic-backup belongs to this machine, so it is left out.
list_entries() {
	with_lock ls --json "$snapshot_id" >"$work/listing"
	left_out=()
	[ -n "$target" ] || left_out=("$state")
	select_entries
	include_logs
	[ -s "$work/entries" ] || $is_whole || fail "The options select nothing in the snapshot. To list its files, run: restic-backup restic ls ${snapshot_id:0:8}"

	if grep -qzF "$unknown_byte" "$work/entries"; then
		use_real_names
	fi
}

# JSON has U+FFFD for each byte of a name that is not valid UTF-8.
unknown_byte=$'\xef\xbf\xbd'

# Gives the entries their names from restic's plain list, which has the same order as its JSON.
use_real_names() {
	local entry path listed breaks lines IFS=$'\n'
	with_lock ls --quiet "$snapshot_id" >"$work/names"
	jq -j 'select(.path) | .path + "\u0000"' "$work/listing" >"$work/listed"

	while IFS= read -r -d '' entry; do
		path=/${entry#*/*/*/*/*/}
		while IFS= read -r -d '' -u 3 listed; do
			breaks=${listed//[!$'\n']/}
			mapfile -t -n $((${#breaks} + 1)) -u 4 lines
			[ "$listed" != "$path" ] || break
		done
		printf '%s\0' "${entry%"$path"}${lines[*]}"
	done <"$work/entries" 3<"$work/listed" 4<"$work/names" >"$work/named"
	mv "$work/named" "$work/entries"
}

# Prints the paths of the entries in its input.
paths_of() { cut -z -d/ -f6- | sed -z 's,^,/,'; }

# Prints where the restore puts the paths in its input.
below_target() {
	local path
	while IFS= read -r -d '' path; do
		printf '%s\0' "$target$path"
	done
}

# Prints the paths that the snapshot was made of.
snapshot_paths() { jq -r '.paths[]' <<<"$snapshot"; }

# The files would fill the file system below the mount point, and vanish when it is mounted.
need_mounted_paths() {
	local mount
	while IFS= read -r mount; do
		if [[ $mount = "$target"/* ]] && has_entry "${mount#"$target"}" && unmounted "$mount" >/dev/null; then
			fail "Nothing was restored, because $mount is not mounted. Mount it, or restore the other files with --exclude."
		fi
	done < <(mount_points)
}

has_entry() { grep -qzxF -- "$1" < <(paths_of <"$work/entries"); }

# A file that the user names exactly is exempt, and so are dumps.
need_no_system_files() {
	local path system='^(/etc/(passwd|group|shadow)|/var/lib/(dpkg|mysql|postgresql))(/|$)'
	local dump="/${dump_name#^}"
	while IFS= read -r -d '' path; do
		[[ ! $path =~ $dump ]] || continue
		! grep -qzxF -- "$path" < <(printf '%s\0' "${includes[@]}") || continue
		fail "The snapshot has $path, and would overwrite the running system. Restore the other paths," \
			"or single files, with --include PATH, load the dumps with postgresql-load or mariadb-load," \
			"and then run: restic-backup resume"
	done < <(grep -zvE '^(dir|above)/' "$work/entries" | paths_of | grep -zE "$system")
}

# A server would read its newer files together with the restored ones, and give wrong answers. Its
# directory has one of these marks. A mark that the user names exactly is a single file.
need_unmixed_databases() {
	local mark directory aside marks='/(postmaster\.opts|ibdata1|aria_log_control|WiredTiger)$'
	paths_of <"$work/entries" | sort -z >"$work/selected"
	while IFS= read -r -d '' mark; do
		directory=$target${mark%/*}
		[ -d "$directory" ] || continue
		! grep -qzxF -- "$mark" < <(printf '%s\0' "${includes[@]}") || continue
		find "$directory" -type f -print0 | cut -z -b"$((${#target} + 1))-" | sort -z |
			comm -z -23 - "$work/selected" >"$work/newer"
		[ -s "$work/newer" ] || continue

		aside=$directory.$EPOCHSECONDS
		fail "Nothing was restored, because the database in $directory has files that the snapshot lacks, such as" \
			"$target$(head -z -n 1 "$work/newer" | tr -d '\0'). Stop its server, move its files aside, and repeat the" \
			"command. To move them, run: mkdir -m 700 ${aside@Q} &&" \
			"find ${directory@Q} -mindepth 1 -maxdepth 1 -exec mv -t ${aside@Q} {} +"
	done < <(grep -zE "$marks" "$work/selected")
}

is_key_file() { [[ $1 = */authorized_keys || $1 = */authorized_keys2 || $1 = */authorized_keys/* || $1 = */authorized_keys.d/* ]]; }

is_new() { grep -qzxF -- "$1" "$new_paths"; }

# Succeeds for a regular file that can be opened for writing, which a running program cannot.
can_overwrite() { [[ -f $1 && ! -L $1 ]] && true 2>/dev/null >>"$1"; }

# Succeeds for a file that must be written in place: restic, its SSH client or a repeat may need it,
# or a container has mounted its inode. One with several names is not among them, because restic
# 0.14 would change the others too.
must_stay() {
	[[ $1 = /etc/* || $1 = /root/.* || $1 = /usr/local/*/restic-backup* || -n ${is_mount[$1]-} ]] || return 1
	can_overwrite "$1" && [ "$(stat -c %h -- "$1")" = 1 ]
}

# Succeeds if a file begins like an SQLite database, its write-ahead log or its rollback journal.
is_sqlite() { [[ -f $1 && $(od -An -N4 -tx1 -- "$1" | tr -d ' ') =~ ^(53514c69|377f068[23]|d9d505f9)$ ]]; }

# Prints the journals that SQLite would apply to a restored file, although they belong to another.
stale_journals() {
	local journal
	for journal in "$1"-{wal,shm,journal}; do
		[ -f "$journal" ] || continue
		is_sqlite "$1" || is_sqlite "$journal" || continue
		has_entry "${journal#"$target"}" || printf '%s\0' "$journal"
	done
}

# Sets kept_keys and kept_directories. It lists in $work what the restore may overwrite, what it
# adds to new_paths, and the stale journals.
compare_with_disk() {
	local type path here conflicts=()
	declare -gA kept_keys=() kept_directories=()
	touch "$new_paths"
	while IFS=/ read -r -d '' type _ _ _ _ path; do
		here=$target/$path
		[ "$type" != file ] || stale_journals "$here" >&6

		if [ ! -e "$here" ] && [ ! -L "$here" ]; then
			if [ "$type" = above ] || is_key_file "$here"; then
				printf '%s\0' "$here" >&5
			fi
		elif [[ $type = dir || $type = above ]]; then
			# restic would write to wherever a symlink leads.
			[[ -d $here && ! -L $here ]] || conflicts+=("$here is a directory in the snapshot, but not here.")
			[ "$type" = dir ] || is_new "$here" || kept_directories[$here]=1
		elif is_key_file "$here" && ! is_new "$here"; then
			kept_keys[/$path]=1
		elif [[ -d $here && ! -L $here ]]; then
			conflicts+=("$here is a directory here, but not in the snapshot.")
		else
			printf '%s\0' "$here" >&3
		fi
	done <"$work/entries" 3>"$work/overwritten" 5>"$work/new-paths" 6>"$work/journals"
	mapfile -d '' journals <"$work/journals"

	[ ${#conflicts[@]} != 0 ] || return 0
	printf '%s\n' "${conflicts[@]}" >&2
	fail 'Nothing was restored. Move these paths away, or replace a symlink to another disk with a bind mount, and repeat the command.'
}

# Prints the included path or the path of the snapshot that contains each overwritten file, or else the file. Naming each file would
# flood every list of snapshots.
paths_to_save() {
	local roots root path
	mapfile -t roots < <(snapshot_paths)
	while IFS= read -r -d '' path; do
		for root in "${includes[@]%/}" "${roots[@]}"; do
			[[ -n $root && $path/ = "$target$root"/* ]] || continue
			path=$target$root
			break
		done
		printf '%s\0' "$path"
	done <"$work/overwritten"
}

# Prints the id of a new snapshot. restic reads each file, since a damaged one can have its old time.
make_snapshot() {
	local filters=()
	[[ $repository != /* ]] || filters+=("--exclude=$(as_pattern "$(realpath -m -- "$repository")")")
	with_lock backup --json --quiet --force "--exclude=$last_password*" "$@" "${filters[@]}" |
		jq -r '.snapshot_id // empty' ||
		fail 'Nothing was restored, because the present files could not be saved first. Stop the programs that' \
			'change them, check that the repository has room, and repeat the command.'
}

# Append-only storage refuses this, and so does the lock of another host.
discard_snapshot() {
	"${restic[@]}" unlock --quiet || true # an interrupted restore has left its lock
	timeout -s INT 60 "${restic[@]}" forget --quiet "$1" &>/dev/null ||
		echo "The snapshot ${1:0:8} is not needed. To delete it, run: restic-backup restic forget ${1:0:8}"
}

# Sets saved to the id of a snapshot with the present files, if there are any.
save_present_state() {
	local filters=() path
	saved=''
	{
		paths_to_save
		for path in "${fresh_dumps[@]}" "${journals[@]}"; do
			printf '%s\0' "$path"
		done
	} | sort -zu >"$work/to-save"
	[ -s "$work/to-save" ] || return 0
	# What the snapshot has excluded is not overwritten, but a journal among that is removed.
	[ -n "$target" ] || mapfile -t filters < <(jq -r '"--exclude=" + .excludes[]?' <<<"$snapshot")
	[ ${#journals[@]} = 0 ] || has_negation || filters=()
	for path in "$inventory" "${fresh_dumps[@]}" "${journals[@]}"; do
		filters+=("--exclude=!$(as_pattern "$path")")
	done
	write_inventory "$before_restore" "${dump_sets[@]}"
	saved=$(make_snapshot --host="$host" --tag="$before_restore" "${filters[@]}" \
		--files-from-raw="$work/to-save" "$inventory")
}

# restic does not store again what the repository has, even if that is damaged.
read_back_saved() {
	[ -n "$saved" ] || return 0
	with_lock dump "$saved" / >/dev/null ||
		fail "Nothing was restored, because the repository is damaged, so that the present files may be the only good copies. Restore into an empty directory with --target, or repair the repository."
}

# Takes the SSH keys and the open files that stay out of a list of entries.
drop_kept_entries() {
	local entry path
	while IFS= read -r -d '' entry; do
		path=/${entry#*/*/*/*/*/}
		[ -n "${kept_keys[$path]-}${skipped[$path]-}" ] || printf '%s\0' "$entry"
	done <"$1" >"$1.new"
	mv "$1.new" "$1"
}

# restic 0.14 replaces only a regular file that does not run, and only by another one.
remove_changed_files() {
	local type path
	local -A is_mount=()
	[ -s "$work/overwritten" ] || return 0
	while IFS= read -r path; do
		is_mount[$path]=1
	done < <(inventory_lines "$inventory" mounted)

	while IFS=/ read -r -d '' type _ _ _ _ path; do
		case $type in
		dir) ;;
		file) must_stay "$target/$path" || printf '%s\0' "$target/$path" ;;
		*) printf '%s\0' "$target/$path" ;;
		esac
	done <"$work/changed" >"$work/to-remove"
	# After a failure of rm, restic must still write the files that are gone.
	xargs -0 -r rm -f -- <"$work/to-remove" || true
}

# Another unfinished restore keeps its own new paths.
forget_new_paths() {
	paths_of <"$work/entries" | below_target | sort -z | comm -z -13 - <(sort -zu "$new_paths") >"$new_paths.new"
	mv "$new_paths.new" "$new_paths"
}

restore_files() {
	local type path
	cat "$work/new-paths" >>"$new_paths"
	sync "$new_paths"
	drop_kept_entries "$work/changed"
	drop_kept_entries "$work/doubtful"

	for path in "${journals[@]}"; do
		rm -f -- "$path"
		echo "$path is saved and removed, because SQLite would apply it to the restored database."
	done
	remove_changed_files
	write_changes

	while IFS=/ read -r -d '' type _ _ _ _ path; do
		[[ $type != file || -e $target/$path ]] ||
			fail "$target/$path is missing after the restore. Stop the programs that use it, and run: $(repeat_command)"
	done <"$work/changed"
	repair_attributes

	for path in "${!skipped[@]}"; do
		echo "$target$path stays as it is, because ${skipped[$path]}."
	done
	warn_of_neighbours
	for path in "${!kept_keys[@]}"; do
		echo "$target$path stays as it is. To see the old keys, run: restic-backup restic dump ${snapshot_id:0:8} ${path@Q}"
	done
}
