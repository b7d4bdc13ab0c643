# A part of restic-backup. It repairs the files that already have the snapshot's content: their
# owners, modes, times, ACLs, extended attributes and hard links, and the targets of symlinks. An
# interrupted restic leaves such files, because it sets all of that last.

# From 0.17 on, restic compares an existing file, and writes only what differs.
compares_files() { [[ ! $(restic version) =~ ^restic\ 0\.([0-9]|1[0-6])\. ]]; }

# Sets the owner, mode and time of the entries in its input without restic.
set_attributes() {
	local type user group mode stamp path time
	while IFS=/ read -r -d '' type user group mode stamp path; do
		path=$target/$path
		IFS=, read -r _ time _ <<<"$stamp"
		[ "$type" != dir ] || mkdir -p -- "$path"

		# Even a chown to the same owner removes a program's capabilities.
		[ "$(stat -c %u:%g -- "$path")" = "$user:$group" ] || chown -h -- "$user:$group" "$path"
		[ -L "$path" ] || chmod -- "0$mode" "$path"
		touch -hm -d "$time" -- "$path"
	done
}

# Succeeds for a symlink, and for a regular file that no process runs or writes to.
is_idle() {
	[ ! -L "$target$1" ] || return 0
	[ -z "${writer_of[$1]-}" ] && can_overwrite "$target$1"
}

# Gives a file an inode of its own if it has gained a name since the snapshot, as by deduplication.
# Otherwise, another file would get its owner and mode.
separate_new_links() {
	local type user group mode stamp path inode links key copy
	local -A key_of=() count_of=() separated=()
	sed -zn '/^file/p' "$work/doubtful" >"$work/doubtful-files"
	paths_of <"$work/doubtful-files" | below_target | xargs -0 -r stat -c '%d:%i %h' -- >"$work/inodes"

	while IFS=/ read -r -d '' type user group mode stamp path && read -r -u 3 inode links; do
		[[ $links != 1 && -z ${writer_of[/$path]-} ]] || continue
		key="$links $inode $user $group $mode $stamp"
		key_of[$target/$path]=$key
		count_of[$key]=$((${count_of[$key]-0} + 1))
	done <"$work/doubtful-files" 3<"$work/inodes"

	for path in "${!key_of[@]}"; do
		key=${key_of[$path]}
		[ "${count_of[$key]}" -lt "${key%% *}" ] || continue
		if [ -n "${separated[$key]-}" ]; then
			ln -fT -- "${separated[$key]}" "$path"
			continue
		fi

		copy=${path%/*}/.restic-backup.new
		if ! cp -aT --remove-destination -- "$path" "$copy"; then
			rm -f -- "$copy"
			fail "$path cannot be separated from its new hard link. Remove the cause, and run: $(repeat_command)"
		fi
		mv -fT -- "$copy" "$path"
		separated[$key]=$path
	done
}

# Usage: choose_repairs [BYTES]
# Lists the doubtful entries, and the written ones that may be their hard links. $work/by-restic has
# the idle ones of at most this size, and $work/by-hand the others.
choose_repairs() {
	local type user group mode stamp path size list
	local -A is_doubtful=()
	while IFS=/ read -r -d '' _ _ _ _ stamp _; do
		is_doubtful[$stamp]=1
	done <"$work/doubtful"

	while IFS=/ read -r -d '' type user group mode stamp path; do
		[[ -n ${is_doubtful[$stamp]-} && $type != dir ]] || continue
		size=${stamp%%,*}
		list=3
		if [ "$size" -gt "${1-$size}" ]; then
			echo "$target/$path keeps its ACL, extended attributes and hard links, for lack of room in ${work%/*}."
		elif is_idle "/$path"; then
			list=4
		fi
		printf '%s\0' "$type/$user/$group/$mode/$stamp/$path" >&$list
	done < <(cat "$work/doubtful" "$work/changed") 3>"$work/by-hand" 4>"$work/by-restic"
}

# Gives the files the attributes of their copies in the current directory.
take_attributes_of_copies() {
	local inode path
	local -A first_name=()
	find . -type f -links +1 -printf '%i/%P\0' | while IFS=/ read -r -d '' inode path; do
		path=$target/$path
		first_name[$inode]=${first_name[$inode]-$path}
		[ "$path" -ef "${first_name[$inode]}" ] || ln -fT -- "${first_name[$inode]}" "$path"
	done

	find . -type f -printf '%P\0' |
		xargs -0 -r cp --archive --no-preserve=links --attributes-only --parents -t "$target/" --
	find . -type l -printf '%P\0' | xargs -0 -r cp --archive --remove-destination --parents -t "$target/" --
}

# An old restic sets attributes only on the files that it writes, so it writes copies.
repair_through_copies() {
	local batch batches room
	room=$(($(stat -f -c '%a * %S' "$work") / 2))
	choose_repairs "$room"

	split_entries "$work/by-restic" "$room"
	for batch in "${batches[@]}"; do
		mkdir "$work/copies"
		restore_batch "$batch" "$work/copies"
		(cd "$work/copies" && take_attributes_of_copies)
		rm -rf "$work/copies"
	done
}

repair_in_place() {
	local batch batches
	choose_repairs

	split_entries "$work/by-restic"
	for batch in "${batches[@]}"; do
		restore_batch "$batch" "$target"
	done
}

# This comes after all contents are written, or an intact file could become a link to a broken one.
repair_attributes() {
	[ -s "$work/doubtful" ] || return 0
	separate_new_links

	if compares_files; then
		repair_in_place
	else
		repair_through_copies
	fi
	set_attributes <"$work/by-hand"
}
