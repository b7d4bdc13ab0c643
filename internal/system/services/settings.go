package services

import (
	"maps"
	"slices"
	"strings"
)

// ChangedSettings returns the names of the settings whose last value differs between two files of "name = value" lines, in lower case.
func ChangedSettings(before, after string) []string {
	old, changed := lastValues(before), lastValues(after)
	for name, value := range old {
		if next, stays := changed[name]; stays && next == value {
			delete(changed, name)
		} else {
			changed[name] = value
		}
	}
	return slices.Sorted(maps.Keys(changed))
}

// lastValues disregards comments, quotes and spaces. The equals sign is optional, as it is for PostgreSQL.
func lastValues(text string) map[string]string {
	values := map[string]string{}
	for _, words := range statements(text) {
		values[strings.ToLower(words[0])] = strings.Join(words[1:], " ")
	}
	return values
}

// bindDynamicZone finds the zones that have $file, and asks whether one takes updates. BIND keeps these in a journal, which no longer fits
// after the file has changed, and writes them to the file when it stops.
const bindDynamicZone = `$removed || named-checkconf -p | file=$file awk -F'"' '
	/^\t*directory / { directory = $2 }
	/^view / { view = $2 }
	/^\t*zone / { zone = $2 }
	/^\t*file / && ($2 == ENVIRON["file"] || directory "/" $2 == ENVIRON["file"]) { print zone, view }' | while read -r zone view; do
	rndc zonestatus "$zone" IN ${view:+"$view"} | tr '\n' ' ' | grep -q 'dynamic: yes frozen: no' || continue
	printf 'a dynamic zone\nrun rndc sync -clean, apply again if that has changed the file\n'
	break
done`
