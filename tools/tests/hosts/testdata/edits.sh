# shellcheck shell=sh
# Finds the edits of a recipe by comparing /etc before and after each of its steps. What apt-get changes is no edit.

# note_edits records, for each text file that has changed since the last call, one line that was added (>) or else
# removed (<).
note_edits() {
	if [ -d /run/etc-before ]; then
		find /etc -type f -cnewer /run/etc-before/copied | while read -r file; do
			line=$(diff -N "/run/etc-before$file" "$file" | grep '^[<>] .' | LC_ALL=C sort | tail -n 1)
			[ -z "$line" ] || printf '%s %s\n' "$file" "$line"
		done >>/var/tmp/edits
	fi
	copy_etc
}

copy_etc() {
	rm -rf /run/etc-before
	mkdir /run/etc-before
	touch /run/etc-before/copied
	cp -a /etc /run/etc-before/
}

# watched_apt_get keeps a recipe's edits out of the seconds in which dpkg runs. Its log has only whole seconds, so
# adopt would leave those files for the administrator to decide.
watched_apt_get() {
	note_edits
	sleep 1
	command apt-get "$@"
	sleep 1
	copy_etc
}

# lasting_edits prints the files that still have a recorded edit.
lasting_edits() {
	while IFS= read -r record; do
		file=${record%% *}
		line=${record#* }
		[ -f "$file" ] || continue
		if grep -qxF -e "${line#? }" "$file"; then now='>'; else now='<'; fi
		[ "$now" != "${line%% *}" ] || echo "$file"
	done </var/tmp/edits | sort -u
}
