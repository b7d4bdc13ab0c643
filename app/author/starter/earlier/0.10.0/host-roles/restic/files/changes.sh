# A part of restic-backup. It finds the files that a restore must write, and gives an old restic
# only those, because 0.14 truncates each file that it gets, also an intact one.

# How many bytes of patterns one run of restic gets. Linux limits a command line, and restic
# compares each path with each pattern.
batch_length=150000

# Writes what restic diff prints to $work/diff. The saved snapshot has the present files, but those
# below a target have other paths there.
diff_with_present_files() {
	local path present
	if [ -z "$target" ]; then
		with_lock diff --metadata "$snapshot_id" "$saved" >"$work/diff"
		return
	fi

	while IFS= read -r -d '' path; do
		printf '%s\0' ".${path#"$target"}"
	done <"$work/to-save" >"$work/to-compare"
	present=$(cd "$target" && make_snapshot --host="$host-comparison" --files-from-raw="$work/to-compare")
	with_lock diff --metadata "$snapshot_id" "$present" >"$work/diff"
	discard_snapshot "$present"
}

# Sorts the entries into lists in $work:
#   changed   those that restic must write, and the directories whose attributes may differ
#   intact    the other files, which it must leave alone
#   doubtful  those intact ones whose attributes may differ, such as the target of a symlink
find_changes() {
	local entry mark path
	local -A mark_of=()
	touch "$work/intact" "$work/doubtful"
	if [ ! -s "$work/overwritten" ]; then
		cp "$work/entries" "$work/changed"
		return
	fi

	# Only the text has the real bytes of each name. A name can have several lines.
	diff_with_present_files
	sed -zE 's,^,\n,; s,/?\n(\nFiles: [^/]*)?$,\x00,; s,/?\n([-+MTU?]+) +/,\x00\1/,g' "$work/diff" >"$work/marks"
	while IFS=/ read -r -d '' mark path; do
		mark_of[/$path]=$mark
	done <"$work/marks"

	while IFS= read -r -d '' entry; do
		case ${entry%%/*},${mark_of[/${entry#*/*/*/*/*/}]-} in
		above,* | dir,) ;;
		dir,* | *,*[-MT]*) printf '%s\0' "$entry" >&3 ;;
		*,U) printf '%s\0' "$entry" >&4 ;&
		*) printf '%s\0' "$entry" >&5 ;;
		esac
	done <"$work/entries" 3>"$work/changed" 4>"$work/doubtful" 5>"$work/intact"
}

run_restore() {
	(umask 022 && with_lock restore "$@" "${other_options[@]}" "$snapshot_id" >&2) ||
		fail "Not all files were restored. Remove the cause, and run: $(repeat_command)"
}

# Usage: split_entries LIST [BYTES]
# Sets batches to lists of entries that fit one run of restic, and whose files have at most so many
# bytes. The names of a hard link have the same stamp, and must stay together.
split_entries() {
	local entry stamp size number=0 length=0 bytes=0
	local -A batch_of=()
	mkdir "$1.batches"
	while IFS= read -r -d '' entry; do
		stamp=${entry#*/*/*/*/}
		stamp=${stamp%%/*}
		size=${stamp%%,*}
		if ((length > batch_length || ($# == 2 && bytes + size > ${2-0}))); then
			number=$((number + 1))
			length=0
			bytes=0
		fi

		length=$((length + ${#entry}))
		bytes=$((bytes + size + 4096))
		batch_of[$stamp]=${batch_of[$stamp]-$number}
		printf '%s\0' "$entry" >>"$1.batches/${batch_of[$stamp]}"
	done <"$1"
	batches=("$1.batches"/*)
}

# Usage: restore_batch LIST DIRECTORY
# Restores exactly these entries, and so a directory without its contents.
restore_batch() {
	local filters
	as_patterns <"$1" | sed -zE '
		s,^dir(/[^/]*){4}(.*),--include=\2\x00--include=!\2/*,; t
		s,^[^/]*(/[^/]*){4},--include=,' >"$work/filters"
	mapfile -d '' filters <"$work/filters"
	run_restore --target="$2/" "${filters[@]}"
}

# Restores the user's selection, except for the paths in $work/spared.
restore_all_but_spared() {
	local spared leave_out=--exclude=
	[ ${#includes[@]} = 0 ] || leave_out='--include=!'
	mapfile -d '' spared < <(as_patterns <"$work/spared")
	run_restore --target="$target/" "${includes[@]/#/--include=}" "${excludes[@]/#/$leave_out}" \
		"${spared[@]/#/$leave_out}"
}

# Prints the intact entries that restic must not get although it compares them: special, open or
# immutable files, and further names of a written file, which it would link even to a broken one.
delicate_entries() {
	local type user group mode stamp path
	local -A is_written=()
	while IFS= read -r -d '' stamp; do
		is_written[$stamp]=1
	done < <(cut -z -d/ -f5 "$work/changed")

	while IFS=/ read -r -d '' type user group mode stamp path; do
		if [[ $type = symlink || ($type = file && -w $target/$path) ]]; then
			[[ -n ${writer_of[/$path]-}${is_written[$stamp]-} ]] || continue
		fi
		printf '%s\0' "$type/$user/$group/$mode/$stamp/$path"
	done <"$work/intact"
}

# Names the files to leave alone if those are few, as on a new server, and else the files to write.
write_changes() {
	local path batch batches
	# A new restic repairs intact files in place, and compares faster than it matches many patterns.
	if [[ -s $work/doubtful || $(wc -c <"$work/changed") -gt $batch_length ]] && compares_files; then
		delicate_entries >"$work/delicate"
		mv "$work/delicate" "$work/intact"
	fi

	for path in "${left_out[@]}" "${!kept_keys[@]}" "${!skipped[@]}"; do
		printf '%s\0' "$path"
	done >"$work/spared"
	paths_of <"$work/intact" >>"$work/spared"
	if [ "$(wc -c <"$work/spared")" -le $((batch_length / 4)) ]; then
		restore_all_but_spared
		# Only the spared files remain to be repaired.
		sort -z "$work/intact" "$work/doubtful" | uniq -zd >"$work/unrepaired"
		mv "$work/unrepaired" "$work/doubtful"
		return
	fi

	# An old restic cannot select a directory without its contents.
	if ! has_negation; then
		sed -zn '/^dir/p' "$work/changed" | set_attributes
		sed -zi '/^dir/d' "$work/changed"
	fi

	split_entries "$work/changed"
	for batch in "${batches[@]}"; do
		restore_batch "$batch" "$target"
	done
}
