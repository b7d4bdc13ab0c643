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

# restic also gives the directories above a selected file their old owners, modes and ACLs.
keep_directories() {
	local path acl
	for path in "${!kept_directories[@]}"; do
		echo "chown -h $(stat -c %u:%g -- "$path") ${path@Q}"
		echo "chmod $(stat -c 0%04a -- "$path") ${path@Q}"
		acl=$(getfacl --numeric --absolute-names -- "$path")
		echo "echo ${acl@Q} | setfacl --restore=-"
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

# Sets the tables of map_accounts, and mounted. If a number belongs to another account here than in
# the snapshot, and the old one is missing, it becomes that of root and is noted in is_orphan.
map_owners() {
	local account path
	declare -gA new_number=() old_name=() present_name=() is_orphan=() mounted=() kept_mounts=()
	[ -s "$work/inventory" ] || return 0
	map_accounts user passwd
	map_accounts group group

	for account in "${!present_name[@]}"; do
		[[ -z ${new_number[$account]-} && ${account#* } != 0 ]] || continue
		new_number[$account]=0
		is_orphan[$account]=1
	done

	while IFS= read -r path; do
		mounted[$path]=1
	done < <(inventory_lines "$work/inventory" mounted)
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

# Usage: edit_acls translate|drop
# Translates or drops each entry with a number that changes, in the ACLs of the paths in its input.
# All are read before one is written, so that the names of a hard link are translated only once.
edit_acls() {
	local account table=''
	for account in "${!new_number[@]}"; do
		[ "${new_number[$account]}" = "${account#* }" ] || table+="${account/ /:} ${new_number[$account]}"$'\n'
	done

	# With 123, a path does not exist.
	xargs -0 -r getfacl --skip-base --numeric --absolute-names --no-effective --physical -- \
		>"$work/acls" 2>/dev/null || [ $? = 123 ] || fail "getfacl has failed. Apply, and run: $(repeat_command)"
	awk -v action="$1" '
		FILENAME != "-" { new[$1] = $2; next }
		$0 == "" { if (differs) print acl; acl = differs = ""; next }
		match($0, /(user|group):[0-9]+/) && !/^#/ && (account = substr($0, RSTART, RLENGTH)) in new {
			differs = 1
			if (action == "drop") next
			sub(/[0-9]+/, new[account])
		}
		{ acl = acl $0 "\n" }' <(printf %s "$table") - <"$work/acls" >"$work/new-acls"
	[ ! -s "$work/new-acls" ] || setfacl --restore="$work/new-acls"
}

# An ACL is translated on the disk, so it must have only the snapshot's numbers then. But a new file
# inherits those of its directory, and an old restic leaves the ACL that a directory has gained.
drop_present_numbers() {
	local path
	[ -s "$work/inventory" ] && has_negation || return 0
	{
		sed -zn '/^dir/p' "$work/changed" | paths_of | below_target
		for path in "${!kept_directories[@]}"; do
			printf '%s\0' "$path"
		done
	} | while IFS= read -r -d '' path; do
		is_mounted "${path#"$target"}" || printf '%s\0' "$path"
	done | edit_acls drop
}

# Prints the paths whose ACL the restore has not taken from the snapshot.
paths_with_present_acls() {
	printf '%s\0' "${!skipped[@]}" "${!kept_keys[@]}"
	[ ! -e "$work/by-hand" ] || paths_of <"$work/by-hand"
}

# Gives each restored file to the accounts with the names of its owners. The old numbers come from the snapshot and not from the disk, so
# that accounts can have swapped theirs, and a repeat changes nothing.
translate_owners() {
	local type user group mode path owner account list fate
	local -A first_path=() has_present_acl=()
	if [ ! -s "$work/inventory" ]; then
		echo 'This snapshot has no names of accounts, so its files keep the numbers of their owners. If an account has another number here, correct its files with chown.'
		return
	fi
	while IFS= read -r -d '' path; do
		has_present_acl[${path:-/}]=1
	done < <(paths_with_present_acls)

	mkdir "$work/chown" "$work/chmod"
	while IFS=/ read -r -d '' type user group mode _ path; do
		path=/$path
		[ -z "${kept_directories[$target$path]-}" ] || continue
		[ ${#mounted[@]} = 0 ] || ! is_mounted "$path" || continue
		for account in "user $user" "group $group"; do
			[[ -z ${new_number[$account]-} || -n ${is_orphan[$account]-} ]] || continue
			first_path[$account]=${first_path[$account]-$target$path}
		done
		[[ $type = symlink || -n ${has_present_acl[$path]-} ]] || printf '%s\0' "$target$path" >&3

		owner=${new_number[user $user]-$user}:${new_number[group $group]-$group}
		[[ $owner != "$user:$group" && (-e $target$path || -L $target$path) ]] || continue
		printf '%s\0' "$target$path" >>"$work/chown/$owner"
		# chown clears the set-ID bits of a file. They must not return for root.
		[ -z "${is_orphan[user $user]-}" ] || mode=$((${mode:0:1} & 3))${mode:1}
		[ -z "${is_orphan[group $group]-}" ] || mode=$((${mode:0:1} & 5))${mode:1}
		[[ $type != file || $mode = [01]* ]] || printf '%s\0' "$target$path" >>"$work/chmod/$mode"
	done <"$work/entries" 3>"$work/translated"
	for list in "$work"/chown/*; do
		xargs -0 chown -h -- "${list##*/}" <"$list"
	done
	for list in "$work"/chmod/*; do
		xargs -0 chmod -- "${list##*/}" <"$list"
	done
	edit_acls translate <"$work/translated"

	for path in "${!kept_mounts[@]}"; do
		echo "$target$path keeps the numbers of its owners, because a container has mounted it."
	done | sort
	for account in "${!first_path[@]}"; do
		fate='keep that number'
		[ -z "${is_orphan[$account]-}" ] ||
			fate="go to root, because that is now the number of ${present_name[$account]}"
		echo "The $account (${old_name[$account]-without a name}) has no account here, so its files, such as" \
			"${first_path[$account]@Q}, $fate."
	done | sort
}
