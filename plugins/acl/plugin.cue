package acl

// setfacl follows symbolic links, so it gets a descriptor that is known to be the declared path.
let onDescriptor = #"exec 3<"$1"; [ "$(readlink /proc/self/fd/3)" = "$1" ] || { echo "$1 leads through a symbolic link" >&2; exit 1; }; shift; exec setfacl "$@" /proc/self/fd/3"#
let setfacl = ["/bin/sh", "-ec", onDescriptor, "setfacl", "${path|path}"]

// The list has a line for each entry. It omits what a directory passes on, and what systemd sets on its journal at every boot.
let listEntries = ##"""
	use strict;
	-x '/usr/bin/getfacl' or exit;
	my @paths;
	sub walk {
		my ($path, $depth) = @_;
		return if $path eq '/var/log/journal' || $path !~ /^[ -\[\]-~]+$/ || -l $path;
		push @paths, $path;
		$depth > 0 && opendir(my $directory, $path) or return;
		my @names = sort grep { !/^\.\.?$/ } readdir $directory;
		return if @names > 1000;
		walk("$path/$_", $depth - 1) for @names;
	}
	walk('/etc', 8);
	walk($_, 3) for qw(/srv /opt /var /usr/local);
	walk('/home', 2);
	my (%named, %passes);
	while (my @batch = splice @paths, 0, 500) {
		open(my $output, '-|', '/usr/bin/getfacl', qw(--skip-base --absolute-names --no-effective --), @batch) or die "getfacl: $!\n";
		local $/ = '';
		while (<$output>) {
			my ($path) = /^# file: (.*)/;
			my $parent = $path =~ s{/[^/]*$}{}r;
			my @access = /^((?:user:[^:]+|group:[^:]*|mask:):.*)/mg;
			my @default = /^default:(.*)/mg;
			$named{$path} = join ',', grep { /^\w+:[^:]/ } @access;
			$passes{$path} = join ',', grep { /^\w+:[^:]/ } @default;
			my $inherited = defined $named{$parent} && grep { $_ eq $named{$path} } $named{$parent}, $passes{$parent};
			next if $inherited && (!@default || $passes{$path} eq $passes{$parent});
			print map { "$path\t$_\t\n" } @access if $named{$path};
			print map { "$path\t\t$_\n" } @default;
		}
	}
	"""##

plugin: {
	type:     "acl"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0209-type-acl"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	restores: ["default", "entries", "state"]
	uses: ["path"]
	makes: [{kind: "permissions", field: "path"}]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: state: "present"},
		{word: "absent", when: observed: state: "absent"},
	]
	observe: {
		file_stat: scope: ["path"]
		program_query: scope: ["id"]
	}
	apply: program_change: scope: ["id"]
	programs: {
		queries: {
			real: run: ["/usr/bin/realpath", "--canonicalize-missing", "${path|path}"]
			names: run: ["/usr/bin/getfacl", "--omit-header", "--no-effective", "--absolute-names", "${path|path}"]
			numbers: run: ["/usr/bin/getfacl", "--omit-header", "--no-effective", "--absolute-names", "--numeric", "${path|path}"]
			all: {run: ["/usr/bin/perl", "-"], input: listEntries}
		}
		changes: {
			clear: run: [for word in setfacl {word}, "--remove-all"]
			clear_default: run: [for word in setfacl {word}, "--remove-default"]
			// The mask is the group's part of the mode, so it changes only if an entry declares it.
			remove: {run: [for word in setfacl {word}, "--no-mask", "--remove=${list|line}"], chosen: list: #"\S+"#}
			modify: {run: [for word in setfacl {word}, "--no-mask", "--modify=${list|line}"], chosen: list: #"\S+"#}
			remove_default: {run: [for word in setfacl {word}, "--default", "--remove=${list|line}"], chosen: list: #"\S+"#}
			modify_default: {run: [for word in setfacl {word}, "--default", "--modify=${list|line}"], chosen: list: #"\S+"#}
		}
		list: {
			query:   "all"
			pattern: #"(?P<path>/[^\t]+)\t(?P<entries>[^\t]*)\t(?P<default>.*)"#
			name:    "${path|path}"
			lists: ["entries", "default"]
			adopt_only: true
		}
	}
}
