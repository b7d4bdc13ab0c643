# A part of restic-backup, with the steps of a restore. It can be interrupted at any point, and a repeat takes all steps again.

# Sets wanted, target, includes, excludes, other_options, may_replace and is_whole.
read_restore_options() {
	local given=("$@")
	wanted=latest target='' includes=() excludes=() other_options=() may_replace=false is_whole=true
	if [[ ${1--} != -* ]]; then
		wanted=$1
		shift
	fi
	while [ $# != 0 ]; do
		[[ $1 != --*=* ]] || set -- "${1%%=*}" "${1#*=}" "${@:2}"
		case $1 in
		--replace-databases) may_replace=true ;;
		--verify | --sparse | --quiet | -q | --verbose | -v) other_options+=("$1") ;;
		--include | -i | --exclude | -e | --target | -t | --limit-download)
			[ -n "${2-}" ] || fail "The option $1 needs a value."
			read_option_with_value "$1" "$2"
			shift
			;;
		-*) fail "restic-backup restore cannot tell what $1 would overwrite. To restore without that protection, run: restic-backup restic restore" ;;
		*) fail "Name one snapshot, before the options, as in: restic-backup restore ID --include PATH" ;;
		esac
		shift
	done
	[ ${#includes[@]} = 0 ] || [ ${#excludes[@]} = 0 ] || fail 'restic takes either --include or --exclude, but not both.'
	[ ${#includes[@]} = 0 ] || has_negation || fail 'Before version 0.13, restic cannot spare SSH keys with --include. Use --exclude, or: restic-backup restic restore'
	$is_whole || ! $may_replace || fail "Leave out --replace-databases, because only files are restored with: ${given[*]}"
}

read_option_with_value() {
	case $1 in
	--limit-download) other_options+=("$1=$2") ;;
	--target | -t)
		target=$(realpath -m -- "$2")
		target=${target%/}
		is_whole=false
		;;
	*)
		[[ $2 != *[][\\$'\n']* && $2 != '!'* && /$2/ != */./* && /$2/ != */../* ]] ||
			fail "Write a path or a name without . and .., in which *, ? and ** are the only wildcards: $2"
		case $1 in
		--include | -i) includes+=("$2") ;;
		*) excludes+=("$2") ;;
		esac
		is_whole=false
		;;
	esac
}

has_tag() { jq -e --arg tag "$1" 'any(.tags[]?; . == $tag)' <<<"$snapshot" >/dev/null; }

# Sets snapshot to the JSON of the wanted one, and snapshot_id.
choose_snapshot() {
	if [ "$wanted" != latest ]; then
		snapshot=$(with_lock snapshots --json -- "$wanted" | jq -c '.[0]')
	elif [ -n "$(tags "$snapshots")" ]; then
		snapshot=$(jq -c --arg incomplete "$incomplete" 'map(select(any(.tags[]?; . == "gyrum" or . == $incomplete))) | last' <<<"$snapshots")
	else
		snapshot=$(jq -c --arg saved "$before_restore" '. // [] | map(select(all(.tags[]?; . != $saved))) | last' <<<"$snapshots")
	fi
	snapshot_id=$(jq -r '.id // ""' <<<"$snapshot")
	[ -n "$snapshot_id" ] || fail "The repository has no snapshot $wanted of $host. To list all, run: restic-backup restic snapshots"
	# After a restore, the older snapshots expire, so only the user may choose one that lacks data.
	if [ "$wanted" = latest ] && has_tag "$incomplete"; then
		with_lock snapshots --host="$host" --tag=gyrum --tag="$incomplete" >&2
		fail "The latest snapshot is from a backup that failed, so it may lack data. Choose one, such as the last without the tag $incomplete, and run: restic-backup restore ID"
	fi
}

# Stops the backups, and tells doctor what remains to be done.
remains() {
	$is_whole || return 0
	local repeat="restic-backup restore ${snapshot_id:0:8}"
	! $may_replace || repeat+=' --replace-databases'
	printf '%s\n' "an unfinished restore has yet to $1; it neither backs up nor forgets until that has succeeded" "$repeat" >"$unfinished.new"
	sync "$unfinished.new"
	mv "$unfinished.new" "$unfinished"
	leave_notice <"$unfinished"
}

restore() {
	export LC_ALL=C # a file name need not be valid UTF-8
	read_restore_options "$@"
	need_repository
	list_snapshots
	choose_snapshot
	list_entries
	fetch_inventory
	mkdir -p "$progress"
	# An earlier restore may have been interrupted just after it had succeeded.
	[ -e "$unfinished" ] || rm -f "$progress"/*.loads

	need_mounted_paths
	if $is_whole; then
		need_no_system_files
		choose_dumps
		need_replaceable_databases
		dump_present_databases
	fi
	compare_with_disk
	save_present_state

	remains 'write the files with their owners, and to load the databases'
	record_permitted_databases
	protect_logins
	restore_files
	translate_owners
	repair_logins
	rm -f "$new_keys"
	if ! $is_whole; then
		echo "The files of the snapshot ${snapshot_id:0:8} are restored. No database was loaded."
		return
	fi

	load_databases
	sync
	spare "$snapshot"
	resume
	echo "The snapshot ${snapshot_id:0:8} is restored, and the backups go on."
}
