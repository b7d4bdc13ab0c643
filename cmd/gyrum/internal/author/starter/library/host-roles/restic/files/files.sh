# A part of restic-backup. It restores files, and first saves those that it overwrites.

# The files with SSH keys that an unfinished restore creates. They may be incomplete, so a repeat replaces them.
new_keys=$progress/new-keys

# Writes the entries that the restore selects to $work/entries. The state of restic-backup belongs to this machine, so it is left out.
list_entries() {
	with_lock ls --json "$snapshot_id" >"$work/listing"
	left_out=()
	[ -n "$target" ] || left_out=("$state")
	jq -nj --arg includes "$(printf '%s\n' "${includes[@]}")" --arg excludes "$(printf '%s\n' "${excludes[@]}" "${left_out[@]}")" \
		-f /usr/local/lib/restic-backup/entries.jq "$work/listing" >"$work/entries"
	[ -s "$work/entries" ] || $is_whole || fail "The options select nothing in the snapshot. To list its files, run: restic-backup restic ls ${snapshot_id:0:8}"
}

# Prints the entries. JSON has U+FFFD for each byte of a name that is not valid UTF-8, so the disk must supply those bytes.
entries() {
	local unknown=$'\xef\xbf\xbd' any_byte=$'[\x80-\xff]' type user group bits path pattern name IFS=
	cat "$work/entries"
	while IFS=/ read -r -d '' type user group bits path; do
		pattern=$(as_pattern "$target/$path")
		for name in ${pattern//$unknown/$any_byte}; do
			printf '%s\0' "$type/$user/$group/$bits${name#"$target"}"
		done
	done < <(grep -zF "$unknown" "$work/entries")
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

need_no_system_files() {
	local path
	for path in /etc/passwd /var/lib/dpkg /var/lib/mysql /var/lib/postgresql; do
		! has_entry "$path" || fail "The snapshot has $path, and would overwrite the running system. Restore the other paths with --include PATH, load the dumps with postgresql-load or mariadb-load, and then run: restic-backup resume"
	done
}

is_key_file() { [[ $1 = */authorized_keys || $1 = */authorized_keys2 || $1 = */authorized_keys/* || $1 = */authorized_keys.d/* ]]; }

# Sets kept_keys, and lists in $work what the restore overwrites, what it must remove first, and which files with keys it creates.
compare_with_disk() {
	local type path here
	declare -gA kept_keys=()
	touch "$new_keys"
	while IFS=/ read -r -d '' type _ _ _ path; do
		here=$target/$path
		if [ ! -e "$here" ] && [ ! -L "$here" ]; then
			! is_key_file "$here" || printf '%s\0' "$here" >&5
		elif [ "$type" = dir ]; then
			# restic would write to wherever a symlink leads.
			[[ -d $here && ! -L $here ]] || fail "Nothing was restored, because $here is a directory in the snapshot, but not here. Move it away, and repeat the command."
		elif is_key_file "$here" && ! grep -qzxF -- "$here" "$new_keys"; then
			kept_keys[/$path]=1
		elif [[ -d $here && ! -L $here ]]; then
			fail "Nothing was restored, because $here is a directory here, but not in the snapshot. Move it away, and repeat the command."
		else
			printf '%s\0' "$here" >&3
			# restic 0.14 replaces only a regular file, and only by another one.
			[[ $type = file && -f $here && ! -L $here ]] || printf '%s\0' "$here" >&4
		fi
	done < <(entries) 3>"$work/overwritten" 4>"$work/in-the-way" 5>"$work/new-keys"
}

# Prints the path of the snapshot that contains each overwritten file, or else the file. restic prints all paths in each list of snapshots.
paths_to_save() {
	local roots root path
	mapfile -t roots < <(snapshot_paths)
	while IFS= read -r -d '' path; do
		for root in "${roots[@]}"; do
			[[ $path != "$target$root"/* ]] || path=$target$root
		done
		printf '%s\0' "$path"
	done <"$work/overwritten"
}

save_present_state() {
	local filters=() path saved
	{
		paths_to_save
		for path in "${fresh_dumps[@]}"; do
			printf '%s\0' "$path"
		done
	} | sort -zu >"$work/to-save"
	[ -s "$work/to-save" ] || return 0
	# What the snapshot has excluded is not overwritten.
	[ -n "$target" ] || mapfile -t filters < <(jq -r '"--exclude=" + .excludes[]?' <<<"$snapshot")
	for path in "$inventory" "${fresh_dumps[@]}"; do
		filters+=("--exclude=!$(as_pattern "$path")")
	done
	[[ $repository != /* ]] || filters+=("--exclude=$(as_pattern "$(realpath -m -- "$repository")")")
	write_inventory "$before_restore" "${dump_sets[@]}"
	saved=$(with_lock backup --json --quiet --host="$host" --tag="$before_restore" --parent="$snapshot_id" "--exclude=$last_password*" "${filters[@]}" \
		--files-from-raw="$work/to-save" -- "$inventory" | jq -r '.snapshot_id // empty') ||
		fail 'Nothing was restored, because the present files could not be saved first. Stop the programs that change them, check that the repository has room, and repeat the command.'
	echo "What the restore overwrites is saved in the snapshot ${saved:0:8}, which never expires."
}

restore_files() {
	local path filters=("${includes[@]/#/--include=}" "${excludes[@]/#/--exclude=}") leave_out=--exclude=
	[ ${#includes[@]} = 0 ] || leave_out='--include=!'
	for path in "${left_out[@]}" "${!kept_keys[@]}"; do
		filters+=("$leave_out$(as_pattern "$path")")
	done
	cat "$work/new-keys" >>"$new_keys"
	sync "$new_keys"
	xargs -0 -r rm -f -- <"$work/in-the-way"
	(umask 022 && with_lock restore --target="$target/" "${filters[@]}" "${other_options[@]}" "$snapshot_id") ||
		fail 'Not all files were restored. Remove the cause, and repeat the command.'
	for path in "${!kept_keys[@]}"; do
		echo "$target$path stays as it is. To see the old keys, run: restic-backup restic dump ${snapshot_id:0:8} ${path@Q}"
	done
}
