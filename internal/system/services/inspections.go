package services

import (
	"cmp"
	"fmt"
	"slices"

	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/format/unitfile"
)

// This file has the rows whose files do not depend on each other, so that their programs are asked about single files.

// The fixed texts in the output of an inspection.
const (
	// NoUser precedes the name of a missing user.
	NoUser = "there is no user "
	// Remark begins a line that is not a reason why the inspection fails.
	Remark = "warning: "
	// Unusable begins the output if the inspection cannot judge files on this host. The reason follows.
	Unusable = "the program may be too old for this test, which fails even for a harmless file: "
)

func inspectedRows() []Service {
	const runsAtBoot = "the program keeps nothing in memory, and runs at each boot"
	rows := []Service{{
		Name: "systemd", Program: "/usr/bin/systemd-analyze",
		WhyNoUnit:  "each file belongs to the unit that it defines",
		Paths:      unitfile.Directories(),
		Inspection: unitsInspection,
	}, {
		Name: "the service manager", Program: "/lib/systemd/systemd",
		WhyNoUnit:  "the manager is not a unit, and reads its files at each boot",
		Paths:      slices.Concat(ownFiles("system"), ownFiles("user")),
		Inspection: managerInspection,
	}, {
		Name: "systemd-tmpfiles", Program: "/bin/systemd-tmpfiles",
		WhyNoUnit:  runsAtBoot,
		Paths:      []string{"/etc/tmpfiles.d/*.conf", "/usr/lib/tmpfiles.d/*.conf"},
		Inspection: tmpfilesInspection, Loader: tmpfilesLoader,
	}, {
		Name: "systemd-sysusers", Program: "/bin/systemd-sysusers",
		WhyNoUnit:  "the program keeps nothing in memory, and reads all files at its next run",
		Paths:      []string{"/etc/sysusers.d/*.conf", "/usr/lib/sysusers.d/*.conf"},
		Inspection: sysusersInspection,
	}, {
		Name: Sysctl, Program: "/lib/systemd/systemd-sysctl",
		WhyNoUnit:  runsAtBoot,
		Paths:      []string{"/etc/sysctl.d/*.conf", "/etc/sysctl.conf"},
		Inspection: sysctlInspection, Loader: sysctlLoader,
	}, {
		Name: "cron", Program: "/usr/sbin/cron",
		WhyNoUnit:  "cron notices a changed table automatically",
		Paths:      []string{crontab.SystemFile, crontab.SystemDir, crontab.UserDir},
		Inspection: cronInspection, withoutProgram: `crontab() { true; }; inspect "$@"`,
	}}
	for _, name := range []string{"journald", "logind", "networkd", "resolved", "timesyncd"} {
		row := Service{
			Name: "systemd-" + name, Program: "/lib/systemd/systemd-" + name,
			Unit: "systemd-" + name + ".service", Load: Restart,
			Paths: ownFiles(name), Main: ownFiles(name),
			Inspection: "name=" + name + "\n" + daemonInspection,
		}
		if name == "networkd" {
			row.IsVital = true
			row.SkippedByReload = "echo networkd.conf"
		}
		rows = append(rows, row)
	}
	for i := range rows {
		row := &rows[i]
		row.Inspection = fmt.Sprintf("inspect() (\n%s\n)\nwithout_program() (%s)\n%s", row.Inspection, cmp.Or(row.withoutProgram, "true"), controlledInspection)
	}
	return rows
}

// controlledInspection calls the function inspect, and passes its objections on only if it has none against a file with just a comment.
// An older program may lack an option, for example; then only the function without_program can object.
// Each call gets the directory $work, where it leaves the program's messages as log. It leaves no
// log if the program has judged none of the files, and the script then prints a remark.
// The file's name makes it a unit for systemd, and means nothing to the other programs. Older versions of systemd color even a log file.
const controlledInspection = `export SYSTEMD_LOG_COLOR=0
work=$(mktemp -d) || exit
objections=$(inspect "$@" 2>&1)
status=$?
test -e "$work/log" || objections=${objections:-'` + Remark + `there was nothing to test'}
test $status != 0 || test -n "$objections" || exit 0
work=$(mktemp -d) && harmless=$work/harmless.target || exit
echo '# A comment.' >"$harmless" && chmod 644 "$harmless" || exit
reason=$(inspect "$harmless" 2>&1) && test -z "$reason" || {
	reason=$(grep -s -m 1 . "$work/log" || echo "${reason:-it prints no reason}")
	if without_program "$harmless" >/dev/null 2>&1; then without_program "$@" 2>&1 || exit; fi
	printf '%s\n' "` + Unusable + `$reason"
	exit 1
}
printf '%s\n' "$objections"
exit $status`

// ownFiles returns the patterns of the configuration of one of systemd's programs.
func ownFiles(name string) []string {
	return []string{"/etc/systemd/" + name + ".conf", "/etc/systemd/" + name + ".conf.d/*.conf"}
}

// unitsInspection verifies the units that the files define. Only systemd's verdict about a real unit rejects a file. For a template, or a
// drop-in for a group of units, those are the enabled units to which it applies, and those that the
// caller adds as paths. Such a file is also read for a unit with an invented name.
// What systemd says about that one is a remark, unless it follows from the invented instance.
const unitsInspection = `real= invented=
for file; do
	case $file in
	*/system/*.d/*.conf) unit=${file%.d/*} ;;
	*/system/*/*) continue ;;
	*) unit=$file ;;
	esac
	unit=${unit##*/} && type=${unit##*.}
	case $type in service | socket | timer | path | mount | automount | swap | target | slice) ;; *) continue ;; esac
	case $unit in
	*[!A-Za-z0-9:_.@\\-]* | [.@]*) continue ;;
	"$type" | *@."$type" | ?*-."$type")
		prefix=${unit%"$type"} && prefix=${prefix%.}
		units=$(find /etc/systemd/system -mindepth 2 -maxdepth 2 -type l -name '*[!@]'".$type" -printf '%f\n' |
			prefix=$prefix awk 'substr($0, 1, length(ENVIRON["prefix"])) == ENVIRON["prefix"]')
		unit=${prefix}i.$type
		invented="$invented $unit"
		case $prefix in *@) printf '%s: \n' $unit $units >>"$work/ours" ;; *) echo '[Unit]' >"$work/$unit" ;; esac ;;
	*)
		units=$unit
		printf '%s: \n' "$unit" >>"$work/ours" ;;
	esac
	real="$real $units"
	printf '%s:\n' "${file#/usr}" >>"$work/ours"
done
verify() {
	: >"$work/log"
	test $# = 0 || SYSTEMD_UNIT_PATH=$work: systemd-analyze verify --man=no -- "$@" >"$work/log" 2>&1
	grep -sF -f "$work/ours" "$work/log" | grep -vE 'is not executable|: Failed to create '
}
{
	verify $invented | awk -F: '` + skipInventedInstance + `'
	verify $(printf '%s\n' $real | sort -u)
} | awk '!seen[$0]++' >"$work/said"
sed -nE 's/^Unit (\S+) (has a bad unit file setting|failed to load properly).*/\1/p' "$work/log" >"$work/rejected"
grep -vF -f "$work/rejected" "$work/said" | sed 's/^/` + Remark + `/'
grep -F -f "$work/rejected" "$work/said"
test -n "$(echo $real)" || { rm "$work/log"; exit 0; }
! grep -E '^(Unit \S+ (has a bad unit file setting|failed to load properly)|Failed to initialize manager)' "$work/log"`

// skipInventedInstance is an awk program that drops systemd's messages about lines with the instance, and the verdicts that follow them.
const skipInventedInstance = `$2 !~ /^[0-9]+$/ { if (!skipped) print; next }
{
	for (n = 0; n < $2; n++) getline text <$1
	close($1)
	if (text ~ /%[fiIjJnN]/) skipped = 1; else print
}`

// rejectBrokenFile ends an inspection of systemd's own files, whose complaints are in $work/log. systemd reads no further in such a file.
const rejectBrokenFile = `for file; do grep -F "$file:" "$work/log"; done | awk '{ print } /Failed to parse file|Invalid section header/ { broken = 1 } END { exit broken }'`

// managerInspection presents each file as the configuration of a user's manager. That has the same settings, and is read by any process.
const managerInspection = `own=/etc/systemd/user.conf
for file; do
	test -f "$file" && cp "$file" "$work/tested" || continue
	mv $own "$work/own" 2>/dev/null
	cp "$work/tested" $own
	XDG_CONFIG_HOME=$work SYSTEMD_LOG_TARGET=console /lib/systemd/systemd --test --user 2>&1 >/dev/null |
		file=$file awk -F: -v own=$own '$1 == own { print ENVIRON["file"] substr($0, length(own) + 1) }'
	rm $own
	mv "$work/own" $own 2>/dev/null
done >"$work/log"
test -e "$work/tested" || { rm "$work/log"; exit 0; }
` + rejectBrokenFile

// daemonInspection runs a daemon without privileges until it complains about a last drop-in, which shows that it has read all others.
const daemonInspection = `last=/etc/systemd/$name.conf.d/~last.conf
mkdir -p "${last%/*}" && echo Last=1 >"$last" && chmod -R a+rX "/etc/systemd/$name".conf* && : >"$work/log" || exit
test $name != networkd || install -d -o 65534 /run/systemd/netif /run/systemd/netif/links /run/systemd/netif/leases
SYSTEMD_LOG_TARGET=console setpriv --reuid=65534 --regid=65534 --clear-groups "/lib/systemd/systemd-$name" >"$work/log" 2>&1 &
until grep -qE '~last.conf|Invalid section header|Failed to parse file' "$work/log"; do
	test -z "$ended" || { echo "systemd-$name ended before it read its configuration: $(tail -n 1 "$work/log")"; rm "$work/log"; exit 1; }
	kill -0 $! 2>/dev/null || ended=1
	sleep 0.01
done
kill -9 $! 2>/dev/null
` + rejectBrokenFile

// tmpfilesInspection cleans an empty root, for which all lines are parsed. A wrong line is only skipped.
const tmpfilesInspection = `root=$(mktemp -d) && mkdir "$root/etc" || exit
cp /etc/passwd /etc/group /etc/machine-id /etc/os-release "$root/etc" 2>/dev/null
for file; do
	test ! -f "$file" || systemd-tmpfiles --boot --clean --root="$root" "$file" 2>&1 | tee "$work/log" | grep -F "$file:"
done
exit 0`

// sysusersInspection rejects a file with a wrong line, because the program then creates no account at all.
const sysusersInspection = `status=0
for file; do
	test -f "$file" || continue
	systemd-sysusers --dry-run "$file" >"$work/log" 2>&1 || status=1
	grep -F "$file:" "$work/log"
done
exit $status`

// sysctlInspection parses the files without setting anything. It looks up only keys that depend on no module and no network.
const sysctlInspection = `for file; do
	test -f "$file" || continue
	SYSTEMD_LOG_TARGET=console /lib/systemd/systemd-sysctl --prefix=/none "$file" >"$work/log" 2>&1
	grep -F "$file:" "$work/log"
	grep -nE '^[[:blank:]]*[a-z_]+[./][a-z0-9_-]+[[:blank:]]*=' "$file" | while IFS=':= 	' read -r line key rest; do
		test -e "/proc/sys/$(echo "$key" | tr . /)" || printf '%s\n' "$file:$line: this kernel has no setting $key, ignoring"
	done
done
exit 0`

// cronInspection has crontab parse each table, without the field for the user. It adds what only the daemon checks: owners, modes and
// users. A directory service cannot be asked in a copy.
const cronInspection = `status=0
reject() { printf '%s\n' "$file: $1"; status=1; }
exists() { getent passwd -- "$1" >/dev/null || grep -qsE '^passwd:.*(sss|ldap|winbind|nis)' /etc/nsswitch.conf; }
schedule='^([[:blank:]]*(@[a-z]+|[*0-9][^[:blank:]]*([[:blank:]]+[^[:blank:]]+){4})[[:blank:]]+)'
for file; do
	test -f "$file" || continue
	owner=$(stat -Lc %U "$file") mode=$(stat -Lc %a "$file") name=${file##*/} users=
	case $file in
	/etc/cron.d/*[!A-Za-z0-9_-]* | */crontabs/.* | */crontabs/*/*) continue ;;
	*/crontabs/*)
		users=$name
		cp "$file" "$work/table"
		test "$mode" = 600 || reject 'cron ignores a table of a user unless its mode is 0600'
		case $owner in root | "$name" | UNKNOWN) ;; *) reject "cron ignores a table that belongs to $owner" ;; esac ;;
	*)
		users=$(sed -nE "s/$schedule([^[:blank:]]+).*/\4/p" "$file" | sort -u)
		sed -E "s/$schedule[^[:blank:]]+[[:blank:]]*/\1/" "$file" >"$work/table"
		! grep -qE "$schedule[^[:blank:]]+\$" "$file" || reject 'a job lacks its user or its command, so cron ignores the whole table'
		test $((0$mode & 022)) = 0 || reject 'cron ignores a table that its group or others may write'
		test "$owner" = root || reject "cron ignores a table that belongs to $owner" ;;
	esac
	if ! crontab -u root -n "$work/table" >"$work/log" 2>&1; then
		reject "$(grep -v '^Warning: ' "$work/log" | sed -E '1!d; s/^"[^"]*":[0-9]+: //; s/^new crontab file is |, can.t install.*//g'), so cron ignores the whole table"
		continue
	fi
	set -f
	for user in $users; do
		exists "$user" || reject "` + NoUser + `$user, so cron ignores the whole table"
	done
done
exit $status`
