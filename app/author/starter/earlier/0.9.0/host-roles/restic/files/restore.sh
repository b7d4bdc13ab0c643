# A part of restic-backup, with the steps of a restore. It can be interrupted at any point, and a
# repeat skips the steps that have finished.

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

# Sets steps, the directory with the finished steps of this snapshot, and has_files.
read_steps() {
	steps=$progress/$snapshot_id
	has_files=false
	mkdir -p "$progress"
	$is_whole || return 0

	# An earlier restore may have been interrupted just after it had succeeded.
	[ -e "$unfinished" ] || rm -rf "$steps"
	mkdir -p "$steps"

	# Version 2 of the role has noted only there that the files are written.
	if grep -qsz "has yet to load the databases of .*restore ${snapshot_id:0:8}" "$unfinished"; then
		touch "$steps/files"
	fi
	[ ! -e "$steps/files" ] || has_files=true
}

# Prints the options that select the files, as a shell reads them, one on each line.
selection() {
	local option value
	for option in "${includes[@]/#/--include }" "${excludes[@]/#/--exclude }" ${target:+"--target $target"}; do
		value=${option#* }
		[[ $value != *[!A-Za-z0-9/._@-]* ]] || value="'${value//\'/\'\\\'\'}'"
		printf ' %s %s\n' "${option%% *}" "$value"
	done | grep -a . || $is_whole || echo ' --target /'
}

# The command has no --replace-databases, because the databases that the user has given up are on
# record.
repeat_command() { echo "restic-backup restore ${snapshot_id:0:8}$(selection | tr -d '\n')"; }

# Prints the file that exists until this restore has succeeded. Each selection has its own.
unfinished_file() {
	if $is_whole; then
		echo "$unfinished"
	else
		echo "$unfinished-$(selection | sed -E "s,/+('?)\$,\1," | sort -u | sha256sum | cut -c-16)"
	fi
}

# Usage: remains WHAT [ADVICE]
# Tells the backups and doctor what remains to be done.
remains() {
	local effect='neither backs up nor forgets'
	$is_whole || effect='marks its snapshots as incomplete and forgets none'
	printf '%s\n' "an unfinished restore has yet to $1; it $effect until that has succeeded" \
		"${2-$(repeat_command)}" >"$unfinished.new"
	sync "$unfinished.new"
	mv "$unfinished.new" "$(unfinished_file)"
	leave_notice <"$(unfinished_file)"
}

# From here on, the host changes, so what a restore of another snapshot has finished no longer holds.
begin_whole_restore() {
	find "$progress" -mindepth 1 -maxdepth 1 ! -path "$steps" ! -path "$new_paths" -exec rm -rf -- {} +
	$has_files || remains 'write the files with their owners, and to load the databases'
	touch "$keep_dumps"
	spare "$snapshot"
	record_permitted_databases
}

write_files_with_owners() {
	protect_logins
	restore_files
	translate_owners >"$work/owners"
	cat "$work/owners"
	repair_logins
	forget_new_paths
}

# A restore into another directory does not affect the backups.
restore_selection() {
	[ -n "$target" ] || remains 'write the selected files with their owners'
	write_files_with_owners
	echo "The files of the snapshot ${snapshot_id:0:8} are restored. No database was loaded."
	# This host may have made newer dumps of its own, of empty databases.
	inventory_lines "$work/inventory" dumps | sed -E 's,^\S+ (\S+) (.*),The dumps of this snapshot are \2/\1.*,'
	[ -z "$target" ] || return 0

	sync
	rm "$(unfinished_file)"
	may_back_up || true # it renews the notice
}

# All files of a snapshot include each selection from it.
finish_selections() {
	local file
	for file in "$unfinished"-*; do
		! grep -qF "restore ${snapshot_id:0:8} " "$file" || rm "$file"
	done
}

restore() {
	export LC_ALL=C # a file name need not be valid UTF-8
	read_restore_options "$@"
	need_repository
	list_snapshots
	choose_snapshot
	list_entries
	fetch_inventory
	read_steps
	if $has_files; then
		echo "An earlier attempt has restored the files of the snapshot ${snapshot_id:0:8}, so they stay as they are."
		cat "$steps/files"
		: >"$work/entries"
	fi

	need_mounted_paths
	[ -n "$target" ] || need_no_system_files
	need_unmixed_databases
	if $is_whole; then
		choose_dumps
		need_replaceable_databases
		dump_present_databases
	fi
	compare_with_disk
	save_present_state
	find_changes
	need_no_writers
	read_back_saved
	need_no_writers # that may have taken hours
	[ -z "$saved" ] || echo "What the restore overwrites is saved in the snapshot ${saved:0:8}, which never expires."

	if ! $is_whole; then
		restore_selection
		return
	fi

	begin_whole_restore
	if ! $has_files; then
		write_files_with_owners
		sync
		finish_selections
		# A repeat prints these notes again, since the output of an interrupted restore may be lost.
		cp "$work/owners" "$steps/files"
		sync "$steps"
	fi

	load_databases
	need_loaded_databases
	sync
	resume
	if may_back_up; then
		echo "The snapshot ${snapshot_id:0:8} is restored, and the backups go on."
	else
		echo "The snapshot ${snapshot_id:0:8} is restored, but the backups still wait for the reason above." \
			'To go on regardless, run: restic-backup resume'
	fi
}
