# Runs as root on the host: finds or receives the program, then runs it for each request. 75 is ExitAgain.
# $0 is the marker, $1 the directory of programs, $2 the state directory, and $3 the SSH_CONNECTION of the login.
#
# The lines are joined and passed in single quotes through a login shell, which may be csh or fish. So every statement ends
# in a semicolon, and there is no single quote, backslash or exclamation mark.
set -e;
PATH=/usr/sbin:/usr/bin:/sbin:/bin:$PATH;
state=$2;
connection=$3;
fail() { echo "$*" >&2; exit 1; };
# The option noexec of sudo lets this shell start no program. The controller then gets the status 126.
echo "$0 $(uname -sm || echo $?)";
read -r digest wanted;
umask 077;
[ -d "$1" ] || mkdir -p "$1";
cd -P "$1";
dir=$PWD;
set -- /;
while [ -n "$dir" ]; do set -- "$@" "$dir"; dir=${dir%/*}; done;
unsafe=$(find "$@" -maxdepth 0 "(" -not -user 0 -o -perm -020 -o -perm -002 ")");
[ -z "$unsafe" ] || fail "users other than root can write to $unsafe; choose another directory with --program-dir";
dir=$PWD/gyrum-$digest;
# The program arrives with zeros in place of its modules. The file "verified" lists the types whose modules have been filled in.
inspect() {
	have=false;
	has=;
	if [ -x "$dir/gyrum" ] && [ -e "$dir/verified" ]; then have=true; fi;
	if [ "$dir/gyrum" -nt "$dir/verified" ]; then have=false; fi;
	if $have; then read -r has <"$dir/verified" || true; fi;
};
receive() { dd bs=1M count="$1" iflag=fullblock,count_bytes status=none of="$2"; };
# Each piece is hashed and synced while the next one is under way.
unpackPieces() {
	while read -r size && [ "$size" -gt 0 ]; do
		receive "$size" $new/packed;
		$unpack $new/packed;
		sync $new/gyrum;
	done;
};
verify() { [ "$1" = "$2  -" ] || fail "the uploaded program has the wrong SHA-256 digest and was deleted"; };
inspect;
scheduled=;
if [ -e "$state/ssh/schedule/types" ]; then read -r scheduled <"$state/ssh/schedule/types" || true; fi;
earlier=;
if [ -n "$wanted" ] && [ -e "$state/declared-types" ]; then read -r earlier <"$state/declared-types" || true; fi;
missing=;
for type in $wanted $scheduled $earlier; do
	case " $has $missing " in *" $type "*) ;; *) missing="$missing $type";; esac;
done;
if [ $have = false ] || [ -n "$missing" ]; then
	new=$(mktemp -d gyrum-part-XXXXXXXX);
	trap "rm -rf $new" EXIT;
	trap "exit 1" HUP PIPE TERM;
	: >$new/gyrum;
	chmod 755 $new/gyrum;
	$new/gyrum 2>/dev/null || fail "cannot run programs in $PWD (mounted noexec?); choose another directory with --program-dir";
	if $have; then format=modules;
	elif dpkg-deb --help 2>/dev/null | grep -q zstd; then format=deb; unpack="dpkg-deb --fsys-tarfile";
	else format=gzip; unpack="gzip -dc";
	fi;
	echo "$0 $format$missing";
	received=$(unpackPieces | { tee $new/gyrum || echo incomplete; } | sha256sum);
	[ $format = modules ] || verify "$received" "$digest";
	read -r size sum places;
	receive "$size" $new/modules;
	verify "$(sha256sum <$new/modules)" "$sum";
# Another login may be adding other modules.
	exec 9<.;
	flock 9;
	inspect;
	if $have; then cat "$dir/gyrum" >$new/gyrum; fi;
	[ -s $new/gyrum ] || fail "the uploaded program has just been deleted; run the command again";
	from=0;
	for place in $places; do
		dd bs=1M if=$new/modules skip=$from count=${place#*:} of=$new/gyrum seek=${place%:*}
			iflag=skip_bytes,count_bytes oflag=seek_bytes conv=notrunc status=none;
		from=$((from + ${place#*:}));
	done;
	echo $has $missing >$new/verified;
	sync $new/gyrum $new/verified;
	mkdir -p "$dir";
	mv -f $new/gyrum $new/verified "$dir";
	exec 9<&-;
	rm -rf $new;
	trap - EXIT HUP PIPE TERM;
fi;
echo "$0 ready";
umask 022;
cd /;
while :; do
	"$dir/gyrum" serve-ssh-login "$state" "$connection" && exit;
	status=$?;
	[ $status = 75 ] || exit $status;
done;
