# A part of restic-backup. The inventory is a file in each snapshot, with what a restore must know about the host. Its lines are:
#   snapshot TAG            the snapshot for which it was written
#   user NUMBER NAME        an account, and likewise for a group
#   mounted PATH            a path that a container has mounted
#   dumps SERVICE TIME DIR  the dumps that a service has made for this snapshot
inventory=$state/inventory

# Usage: inventory_lines FILE KIND
inventory_lines() { sed -n "s/^$2 //p" "$1"; }

# Prints what containers have mounted, now or at an earlier backup. A project may be down for a while.
mounted_paths() {
	[ ! -e "$inventory" ] || inventory_lines "$inventory" mounted
	# Asking a stopped daemon would start it. A container can vanish between the two queries.
	if pidof -q dockerd; then
		{
			timeout 60 docker info --format '{{.DockerRootDir}}/volumes'
			timeout 60 docker ps --all --quiet | timeout 60 xargs -r docker inspect --format '{{range .Mounts}}{{println .Source}}{{end}}'
		} | grep '^/' | xargs -r -d '\n' realpath -m -- || true
	fi
}

# Usage: write_inventory TAG [LINE...]
write_inventory() {
	{
		printf '%s\n' "snapshot $1" "${@:2}"
		getent passwd | awk -F: '{ print "user", $3, $1 }'
		getent group | awk -F: '{ print "group", $3, $1 }'
		# A container that mounts the root directory watches the host, and does not own its files.
		mounted_paths | sort -u | sed -n 's,^/.,mounted &,p'
	} >"$inventory.new"
	mv "$inventory.new" "$inventory"
}

# Copies the inventory of the chosen snapshot to $work/inventory. That stays empty if the snapshot has none, or one from an earlier backup.
fetch_inventory() {
	local tag
	: >"$work/inventory"
	grep -qF "\"path\":\"$inventory\"" "$work/listing" || return 0
	with_lock dump "$snapshot_id" "$inventory" >"$work/fetched"
	tag=$(inventory_lines "$work/fetched" snapshot)
	if has_tag "$tag"; then
		mv "$work/fetched" "$work/inventory"
	fi
}
