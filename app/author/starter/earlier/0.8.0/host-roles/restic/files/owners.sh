# A part of restic-backup. restic restores the numbers of owners, which other accounts may have on this host.

# A script that undoes what restic does to the directories that sshd checks. restic-restore-logins.service runs it if a restore is killed,
# because a person who cannot log in cannot repeat the restore.
repairs=$state/repair-logins

# Prints the commands that keep a path of an account acceptable to sshd.
keep_for_login() {
	local user=$1 path=$2
	[ "$(stat -c %u -- "$path")" != "$user" ] || echo "chown -h $user ${path@Q}"
	[ -z "$(find "$path" -maxdepth 0 ! -perm /022)" ] || echo "chmod go-w ${path@Q}"
}

# The users that make the dumps keep their directories, also if the snapshot has no names or the restore is interrupted.
keep_for_dumps() {
	local link directory owner
	for link in "${dump_links[@]}"; do
		directory=$(realpath -e -- "$link") || continue
		owner=$(stat -c %u:%g -- "$directory")
		echo "find ${directory@Q} -maxdepth 1 '(' -samefile ${directory@Q} -o -name '????????T??????Z.*' ')' -exec chown -h $owner {} +"
	done
}

# restic also gives the directories above a selected file their old owners and modes.
keep_directories() {
	local path
	for path in "${!kept_directories[@]}"; do
		echo "chown -h $(stat -c %u:%g -- "$path") ${path@Q}"
		echo "chmod $(stat -c 0%04a -- "$path") ${path@Q}"
	done
}

protect_logins() {
	local user home
	exec 8<"$state"
	flock 8
	[ ! -e "$repairs" ] || bash "$repairs"
	{
		getent passwd | while IFS=: read -r _ _ user _ _ home _; do
			[[ $home = /* && -e $home/.ssh/authorized_keys ]] || continue
			keep_for_login "$user" "$home"
			keep_for_login "$user" "$home/.ssh"
			keep_for_login "$user" "$home/.ssh/authorized_keys"
		done
		keep_for_dumps
		keep_directories
		echo "rm ${repairs@Q}"
	} >"$repairs.new"
	sync "$repairs.new"
	mv "$repairs.new" "$repairs"
	systemctl restart restic-restore-logins.service
}

repair_logins() {
	bash "$repairs"
	exec 8<&-
}

# Fills new_number, old_name and present_name for the users or the groups of the snapshot. Their keys are like "user 1000".
map_accounts() {
	local kind=$1 database=$2 name number
	local -A here=()
	while IFS=: read -r name _ number _; do
		here[$name]=${here[$name]-$number}
		present_name[$kind $number]=${present_name[$kind $number]-$name}
	done < <(getent "$database")
	while read -r number name; do
		[ -z "${new_number[$kind $number]-}" ] || continue
		old_name[$kind $number]=$name
		[ -z "${here[$name]-}" ] || new_number[$kind $number]=${here[$name]}
	done < <(inventory_lines "$work/inventory" "$kind")
}

# Succeeds if a path is at or below one that a container has mounted, and notes that one in kept_mounts.
is_mounted() {
	local path=$1
	while [ -n "$path" ]; do
		if [ -n "${mounted[$path]-}" ]; then
			kept_mounts[$path]=1
			return 0
		fi
		path=${path%/*}
	done
	return 1
}

# An ACL names accounts by their numbers too. Those come from the disk, so they cannot be translated safely.
mention_acls() {
	local account first
	for account in "${!new_number[@]}"; do
		[ "${new_number[$account]}" != "${account#* }" ] || continue
		first=$(cut -z -d/ -f5- "$work/entries" | (cd "$target/" && xargs -0 ls -ldnbU -- 2>/dev/null) | awk '$1 ~ /\+$/ && !seen++') || true
		[ -z "$first" ] || echo "Some files have an ACL, whose numbers may mean other accounts here. Check them with getfacl. The first is: $first"
		return
	done
}

# Gives each restored file to the accounts with the names of its owners. The old numbers come from the snapshot and not from the disk, so
# that accounts can have swapped theirs, and a repeat changes nothing.
translate_owners() {
	local type user group bits path owner account list
	local -A new_number=() old_name=() present_name=() mounted=() kept_mounts=() first_path=()
	if [ ! -s "$work/inventory" ]; then
		echo 'This snapshot has no names of accounts, so its files keep the numbers of their owners. If an account has another number here, correct its files with chown.'
		return
	fi
	map_accounts user passwd
	map_accounts group group
	while IFS= read -r path; do
		mounted[$path]=1
	done < <(inventory_lines "$work/inventory" mounted)

	mkdir "$work/chown" "$work/chmod"
	while IFS=/ read -r -d '' type user group bits path; do
		path=/$path
		[ -z "${kept_directories[$target$path]-}" ] || continue
		[ ${#mounted[@]} = 0 ] || ! is_mounted "$path" || continue
		for account in "user $user" "group $group"; do
			[ -n "${new_number[$account]-}${first_path[$account]-}" ] || first_path[$account]=$target$path
		done
		owner=${new_number[user $user]-$user}:${new_number[group $group]-$group}
		[[ $owner != "$user:$group" && (-e $target$path || -L $target$path) ]] || continue
		printf '%s\0' "$target$path" >>"$work/chown/$owner"
		# chown clears the set-ID bits of a file.
		[[ $type != file || -z $bits ]] || printf '%s\0' "$target$path" >>"$work/chmod/$bits"
	done < <(entries)
	for list in "$work"/chown/*; do
		xargs -0 chown -h -- "${list##*/}" <"$list"
	done
	for list in "$work"/chmod/*; do
		xargs -0 chmod -- "${list##*/}" <"$list"
	done

	for path in "${!kept_mounts[@]}"; do
		echo "$target$path keeps the numbers of its owners, because a container has mounted it."
	done | sort
	for account in "${!first_path[@]}"; do
		echo "The $account (${old_name[$account]-without a name}) has no account here, so its files keep that number, such as ${first_path[$account]@Q}.${present_name[$account]+" Here, it is the number of ${present_name[$account]}."}"
	done | sort
	mention_acls
}
