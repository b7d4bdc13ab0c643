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

# JSON has U+FFFD for each byte of a name that is not valid UTF-8.
unknown_byte=$'\xef\xbf\xbd'

# Prints the entries, and then the names on the disk for those with unknown bytes.
entries() {
	local any_byte=$'[\x80-\xff]' type user group bits path pattern name IFS=
	cat "$work/entries"
	while IFS=/ read -r -d '' type user group bits path; do
		pattern=$(as_pattern "$target/$path")
		for name in ${pattern//$unknown_byte/$any_byte}; do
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

need_no_system_files() {
	local path
	for path in /etc/passwd /var/lib/dpkg /var/lib/mysql /var/lib/postgresql; do
		! has_entry "$path" || fail "The snapshot has $path, and would overwrite the running system. Restore the other paths with --include PATH, load the dumps with postgresql-load or mariadb-load, and then run: restic-backup resume"
	done
}

is_key_file() { [[ $1 = */authorized_keys || $1 = */authorized_keys2 || $1 = */authorized_keys/* || $1 = */authorized_keys.d/* ]]; }

# Sets kept_keys, and lists in $work what the restore overwrites, what it must remove first, and which files with keys it creates.
compare_with_disk() {
	local type path here conflicts=()
	declare -gA kept_keys=()
	touch "$new_keys"
	while IFS=/ read -r -d '' type _ _ _ path; do
		here=$target/$path
		if [ ! -e "$here" ] && [ ! -L "$here" ]; then
			! is_key_file "$here" || printf '%s\0' "$here" >&5
		elif [ "$type" = dir ]; then
			# restic would write to wherever a symlink leads.
			[[ -d $here && ! -L $here ]] || conflicts+=("$here is a directory in the snapshot, but not here.")
		elif is_key_file "$here" && ! grep -qzxF -- "$here" "$new_keys"; then
			kept_keys[/$path]=1
		elif [[ -d $here && ! -L $here ]]; then
			conflicts+=("$here is a directory here, but not in the snapshot.")
		else
			printf '%s\0' "$here" >&3
			# restic 0.14 replaces only a regular file, and only by another one.
			[[ $type = file && -f $here && ! -L $here ]] || printf '%s\0' "$here" >&4
		fi
	done < <(entries) 3>"$work/overwritten" 4>"$work/in-the-way" 5>"$work/new-keys"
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

# Runs restic with some options, and prints the first file that is missing afterwards. restic 0.14 deletes a file that it should replace
# with a hard link. So the linked files are removed first, and if a link had been broken, a second call makes it.
write_files() {
	local path
	written_files | xargs -0 -r sh -c 'find "$@" -maxdepth 0 -type f -links +1 -delete 2>/dev/null' sh || true
	(umask 022 && with_lock restore --target="$target/" "$@" "$snapshot_id" >&2) ||
		fail 'Not all files were restored. Remove the cause, and repeat the command.'
	while IFS= read -r -d '' path; do
		[ -e "$path" ] || { printf '%s\n' "$path" && return; }
	done < <(written_files)
}

restore_files() {
	local path missing filters=("${includes[@]/#/--include=}" "${excludes[@]/#/--exclude=}") leave_out=--exclude=
	[ ${#includes[@]} = 0 ] || leave_out='--include=!'
	for path in "${left_out[@]}" "${!kept_keys[@]}"; do
		filters+=("$leave_out$(as_pattern "$path")")
	done
	cat "$work/new-keys" >>"$new_keys"
	sync "$new_keys"
	xargs -0 -r rm -f -- <"$work/in-the-way"
	missing=$(write_files "${filters[@]}" "${other_options[@]}")
	[ -z "$missing" ] || missing=$(write_files "${filters[@]}" "${other_options[@]}")
	[ -z "$missing" ] || fail "$missing is missing after the restore. Stop the programs that use it, and repeat the command."
	for path in "${!kept_keys[@]}"; do
		echo "$target$path stays as it is. To see the old keys, run: restic-backup restic dump ${snapshot_id:0:8} ${path@Q}"
	done
}
