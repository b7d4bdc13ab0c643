package services

// A loader gets the changed file as $1, and then what has changed in it.

// sysctlLoader sets some keys, which may be patterns, to the values that a boot would give them. So
// a later file still wins. A key that cannot be written, as in a container, is left out.
//
// No file has the value that a key had before it was added, so that value is kept in /run. A key
// begins with + if it is added, and with - if an undo takes it out again.
//
// Forwarding stays on if there is a bridge. A boot turns it off before Docker or libvirt turns it on.
const sysctlLoader = `umask 077; kept=/run/gyrum-sysctl/${1##*/}; prefixes=; shift
for key; do
	for file in /proc/sys/${key#[+-]}; do
		test -w "$file" || continue
		name=${file#/proc/sys/}
		case $name in net/ipv4/ip_forward | net/ipv[46]/conf/*/forwarding)
			test "$(cat "$file")" = 1 && ls /sys/class/net/*/bridge >/dev/null 2>&1 && continue
		esac
		case $key in
		+*) test ! -f "$kept/$name" && value=$(cat "$file" 2>/dev/null) && mkdir -p "$kept/${name%/*}" &&
			printf '%s\n' "$value" >"$kept/$name" ;;
		-*) test -f "$kept/$name" && cat "$kept/$name" >"$file" && rm "$kept/$name" ;;
		esac
		prefixes="$prefixes --prefix=$name"
	done
done
test -z "$prefixes" || SYSTEMD_LOG_TARGET=console /lib/systemd/systemd-sysctl $prefixes`

// tmpfilesLoader creates what one file asks for at some paths, unless an earlier file makes the same
// path. It turns the lines that would replace or truncate something into ones that only create it,
// and leaves out those that write to an ordinary file.
const tmpfilesLoader = `systemd-tmpfiles --cat-config --no-pager | file=$1 paths=" $* " awk '
	/^# \/(etc|run|usr|lib)\/(.*\/)?tmpfiles\.d\/[^\/]*\.conf$/ && !previous {
		isOurs = substr($0, 3) == ENVIRON["file"]
	}
	{ previous = NF }
	NF < 2 || $1 ~ /^#/ { next }
	$1 ~ /^[fFdDvqQpLcbC]/ && made[$2]++ { next }
	!isOurs || !index(ENVIRON["paths"], " " $2 " ") { next }
	$1 ~ /^w/ && $2 !~ /^\/(sys|proc)\// { next }
	{
		type = $1
		sub(/^F/, "f", type)
		gsub(type ~ /^[aAw]/ ? "=" : "[+=]", "", type)
		sub(/^[ \t]*[^ \t]+/, type)
		print
	}' | SYSTEMD_LOG_TARGET=console systemd-tmpfiles --create -`
