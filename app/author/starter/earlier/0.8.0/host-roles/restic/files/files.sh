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

	# Only this list has the real bytes of such names.
	if grep -qzF "$unknown_byte" "$work/entries"; then
		with_lock ls "$snapshot_id" >"$work/names"
	fi
}

# JSON has U+FFFD for each byte of a name that is not valid UTF-8.
unknown_byte=$'\xef\xbf\xbd'

# Prints the entries, and then the names on the disk for those with unknown bytes.
entries() {
	local any_byte=$'[\x80-\xff]' type user group bits path pattern name IFS=
	cat "$work/entries"
	while IFS=/ read -r -d '' type user group bits path; do
		pattern=$(as_pattern "$target/$path")
		for name in ${pattern//$unknown_byte/$any_byte}; do
			grep -qaxF -- "${name#"$target"}" "$work/names" || continue
			printf '%s\0' "$type/$user/$group/$bits${name#"$target"}"
		done
	done < <(grep -zF "$unknown_byte" "$work/entries")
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

has_entry() { grep -qzxF -- "${1#/}" < <(cut -z -d/ -f5- "$work/entries"); }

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
	done < <(grep -zvE '^(dir|above)/' "$work/entries" | cut -z -d/ -f5- | sed -z 's,^,/,' | grep -zE "$system")
}

is_key_file() { [[ $1 = */authorized_keys || $1 = */authorized_keys2 || $1 = */authorized_keys/* || $1 = */authorized_keys.d/* ]]; }

is_new() { grep -qzxF -- "$1" "$new_paths"; }

# Succeeds for a regular file that restic, its SSH client or a repeat may need. One with several
# names is not among them, because restic 0.14 would delete it instead of linking it.
must_stay() {
	[[ $1 = /etc/* || $1 = /root/.* || $1 = /usr/local/*/restic-backup* ]] || return 1
	[[ -f $1 && ! -L $1 && $(stat -c %h -- "$1") = 1 ]]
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

# Sets kept_keys and kept_directories. It lists in $work what the restore overwrites, what it removes
# first, what it adds to new_paths, and the stale journals.
compare_with_disk() {
	local type path here conflicts=()
	declare -gA kept_keys=() kept_directories=()
	touch "$new_paths"
	while IFS=/ read -r -d '' type _ _ _ path; do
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
			if [ "$type" != file ] || ! must_stay "$here"; then
				printf '%s\0' "$here" >&4
			fi
		fi
	done < <(entries) 3>"$work/overwritten" 4>"$work/to-remove" 5>"$work/new-paths" 6>"$work/journals"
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

save_present_state() {
	local filters=() path saved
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
	[[ $repository != /* ]] || filters+=("--exclude=$(as_pattern "$(realpath -m -- "$repository")")")
	write_inventory "$before_restore" "${dump_sets[@]}"
	saved=$(with_lock backup --json --quiet --host="$host" --tag="$before_restore" --parent="$snapshot_id" "--exclude=$last_password*" "${filters[@]}" \
		--files-from-raw="$work/to-save" -- "$inventory" | jq -r '.snapshot_id // empty') ||
		fail 'Nothing was restored, because the present files could not be saved first. Stop the programs that change them, check that the repository has room, and repeat the command.'
	# restic does not store again what the repository has, even if that is damaged.
	with_lock dump "$saved" / >/dev/null ||
		fail "Nothing was restored, because the repository is damaged, so that the present files may be the only good copies. Restore into an empty directory with --target, or repair the repository."
	echo "What the restore overwrites is saved in the snapshot ${saved:0:8}, which never expires."
}

# Prints the regular files that restic writes.
written_files() {
	local type path
	while IFS=/ read -r -d '' type _ _ _ path; do
		[[ $type != file || -n ${kept_keys[/$path]-} || $path = *"$unknown_byte"* ]] || printf '%s\0' "$target/$path"
	done < <(entries)
}

restore_files() {
	local path filters=("${includes[@]/#/--include=}" "${excludes[@]/#/--exclude=}") leave_out=--exclude=
	[ ${#includes[@]} = 0 ] || leave_out='--include=!'
	for path in "${left_out[@]}" "${!kept_keys[@]}"; do
		filters+=("$leave_out$(as_pattern "$path")")
	done
	cat "$work/new-paths" >>"$new_paths"
	sync "$new_paths"

	for path in "${journals[@]}"; do
		rm -f -- "$path"
		echo "$path is saved and removed, because SQLite would apply it to the restored database."
	done
	# restic 0.14 replaces only a regular file, and only by another one. After a failure of rm, it
	# must still write the files that are gone.
	xargs -0 -r rm -f -- <"$work/to-remove" || true
	(umask 022 && with_lock restore --target="$target/" "${filters[@]}" "${other_options[@]}" "$snapshot_id" >&2) ||
		fail 'Not all files were restored. Remove the cause, and repeat the command.'

	while IFS= read -r -d '' path; do
		[ -e "$path" ] ||
			fail "$path is missing after the restore. Stop the programs that use it, and repeat the command."
	done < <(written_files)
	for path in "${!kept_keys[@]}"; do
		echo "$target$path stays as it is. To see the old keys, run: restic-backup restic dump ${snapshot_id:0:8} ${path@Q}"
	done
}
