package swap

// These scripts are fixed. Values reach them only as arguments.
let readHost = ##"""
	use strict;
	use Cwd 'abs_path';
	sub lines { open(my $file, '<', $_[0]) or return $!{ENOENT} ? () : die "$_[0]: $!\n"; return <$file> }
	sub resolved { my $name = $_[0] =~ s{^(UUID|LABEL|PARTUUID|PARTLABEL)="?([^"]*)"?$}{/dev/disk/by-\L$1\E/$2}r; return abs_path($name) // $name }
	sub size { my $n = $_[0]; return $n % 2**30 == 0 ? $n / 2**30 . 'G' : $n % 2**20 == 0 ? $n / 2**20 . 'M' : $n % 2**10 == 0 ? $n / 2**10 . 'K' : '' }
	my @fstab = lines('/etc/fstab');
	my @entries = grep { @$_ > 2 && $_->[0] !~ /^#/ && $_->[2] eq 'swap' } map { [split] } @fstab;

	"""##

let describe = ##"""
	my $path = shift;
	my $real = resolved($path);
	my ($active) = grep { resolved($_->[0]) eq $real } map { [split] } lines('/proc/swaps');
	print "active $active->[4]\n" if $active;
	print "entry $_->[0] ", $_->[3] // 'defaults', "\n" for grep { resolved($_->[0]) eq $real } @entries;
	print "unterminated yes\n" if @fstab && $fstab[-1] !~ /\n$/;
	print "container yes\n" if -e '/run/systemd/container' || -e '/.dockerenv' || -e '/run/.containerenv';
	print "systemd yes\n" if -d '/run/systemd/system';
	my $directory = '';
	for my $name ($path =~ m{(/[^/]+)(?=/)}g) {
		my @stat = lstat($directory .= $name) or do { print "missing $directory\n"; last };
		print "shared $directory\n" if !-d _ || $stat[4] != 0 || $stat[2] & 022;
	}
	my @stat = ($path =~ m{^/dev/} ? stat $path : lstat $path) or $!{ENOENT} ? exit : die "$path: $!\n";
	my $kind = -b _ ? 'device' : -f _ && $path !~ m{^/dev/} ? 'file' : 'other';
	print "kind $kind\n";
	print 'size ', size($stat[7]), "\n" if $kind eq 'file';
	print "exposed yes\n" if $kind eq 'file' && ($stat[4] != 0 || $stat[2] & 077);
	exit if $active || $kind eq 'other';
	open(my $file, '<:raw', $path) or $kind eq 'device' ? exit : die "$path: $!\n";
	defined read($file, my $head, 1 << 20) or die "$path: $!\n";
	my $signed = grep { length $head >= $_ && substr($head, $_ - 10, 10) eq 'SWAPSPACE2' } 4096, 16384, 65536;
	print "foreign yes\n" if !$signed && ($kind eq 'file' || $head =~ /[^\0]/);
	"""##

let listFiles = ##"""
	for my $entry (@entries) {
		my ($path, $options) = ($entry->[0], ',' . ($entry->[3] // '') . ',');
		next if !-f $path || -l $path || $options =~ /,noauto,/;
		print join("\t", $path, size(-s $path), $options =~ /,pri=(\d+),/ ? $1 : ''), "\n";
	}
	"""##

// A new file gets its name only when it is complete. Btrfs needs the attribute C, which other file systems refuse.
let newFile = #"new=$(mktemp "$1.XXXXXX"); trap "rm -f $new" EXIT; chattr +C "$new" 2>/dev/null || true; fallocate -l "$2" "$new"; mkswap -q "$new"; "#
let isSwap = #"[ "$(blkid -p -o value -s TYPE -s PTTYPE "$1")" = swap ]"#
let refuse = #" || { echo "$1 has data that is not swap space" >&2; exit 1; }; "#

plugin: {
	type:     "swap"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0207-type-swap"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	restores: ["active", "boot", "priority", "size"]
	uses: ["path"]
	makes: [{kind: "kernel", field: "path"}]
	states: [
		{word: "absent", when: observed: null},
		{word: "active", when: observed: active: true},
		{word: "inactive", when: observed: program: null},
	]
	observe: program_query: scope: ["id"]
	apply: program_change: scope: ["id"]
	programs: {
		queries: state: {run: ["/usr/bin/perl", "-", "${path|path}"], input: readHost + describe}
		queries: files: {run: ["/usr/bin/perl", "-"], input: readHost + listFiles}
		changes: {
			create: run: ["/bin/sh", "-ec", newFile + #"ln -T "$new" "$1""#, "create", "${path|path}", "${size|word}"]
			resize: run: ["/bin/sh", "-ec", isSwap + refuse + newFile + #"if swapon --show=NAME | grep -qxF "$1"; then swapoff "$1"; fi; mv -T "$new" "$1""#, "resize", "${path|path}", "${size|word}"]
			format: run: ["/bin/sh", "-ec", isSwap + #" && exit; cmp -s -n "$(blockdev --getsize64 "$1")" "$1" /dev/zero"# + refuse + #"mkswap -q "$1""#, "format-if-empty", "${path|path}"]
			delete: run: ["/bin/sh", "-ec", isSwap + refuse + #"rm "$1""#, "delete", "${path|path}"]
			delete: requires: state: "absent"
			own: run: ["/bin/chown", "root:root", "${path|path}"]
			protect: run: ["/bin/chmod", "0600", "${path|path}"]
			deactivate: run: ["/sbin/swapoff", "${path|path}"]
			activate: {
				run: ["/sbin/swapon", "--options=${options|line}", "${path|path}"]
				chosen: options: #"\S+"#
			}
			remove_entry: {
				run: ["/bin/sed", "--in-place", "--follow-symlinks", "-E", #"\%^\s*${source|line}\s+\S+\s+swap(\s|$)%d"#, "/etc/fstab"]
				chosen: source: #"([\w/:="@-]|\[[.+\\]\])+"#
			}
			end_line: run: ["/bin/sed", "--in-place", "--follow-symlinks", #"$a\"#, "/etc/fstab"]
			add_entry: {
				run: ["/bin/dd", "of=/etc/fstab", "oflag=append", "conv=notrunc", "status=none"]
				input: "${source|line} none swap ${options|line} 0 0\n"
				chosen: {source: #"\S+"#, options: #"\S+"#}
			}
			flush: run: ["/bin/sync", "/etc/fstab", "/etc"]
			reload: run: ["/bin/systemctl", "daemon-reload"]
		}
		list: {
			query:   "files"
			pattern: #"(?P<path>/[^\t]+)\t(?P<size>\w*)\t(?P<priority>\d*)"#
			name:    "${path|path}"
			integers: ["priority"]
			adopt_only: true
		}
	}
}
