package services

// sysctlLoader sets some keys, which may be patterns, to the values that a boot would give them. So
// a later file still wins. A key that cannot be written, as in a container, is left out.
const sysctlLoader = `prefixes=
for key; do
	for file in /proc/sys/$key; do
		test ! -w "$file" || prefixes="$prefixes --prefix=${file#/proc/sys/}"
	done
done
test -z "$prefixes" || SYSTEMD_LOG_TARGET=console /lib/systemd/systemd-sysctl $prefixes`

// tmpfilesLoader creates what one file asks for, unless an earlier file makes the same path. It
// turns the lines that would replace or truncate something into ones that only create it, and
// leaves out those that write to an ordinary file.
const tmpfilesLoader = `systemd-tmpfiles --cat-config --no-pager | file=$1 awk '
	/^# \/(etc|run|usr|lib)\/(.*\/)?tmpfiles\.d\/[^\/]*\.conf$/ && !previous {
		isOurs = substr($0, 3) == ENVIRON["file"]
	}
	{ previous = NF }
	NF < 2 || $1 ~ /^#/ { next }
	$1 ~ /^[fFdDvqQpLcbC]/ && made[$2]++ { next }
	!isOurs || $1 ~ /^w/ && $2 !~ /^\/(sys|proc)\// { next }
	{
		type = $1
		sub(/^F/, "f", type)
		gsub(type ~ /^[aAw]/ ? "=" : "[+=]", "", type)
		sub(/^[ \t]*[^ \t]+/, type)
		print
	}' | SYSTEMD_LOG_TARGET=console systemd-tmpfiles --create -`
