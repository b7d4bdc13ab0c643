package kernelmodule

// These scripts are fixed. Values reach them only as arguments.
let readHost = ##"""
	use strict;
	sub lines { open(my $file, '<', $_[0]) or return $!{ENOENT} ? () : die "$_[0]: $!\n"; return map { s/^\s+|\s+$//gr } <$file> }
	sub settings { return grep { /^[^#;]/ } lines($_[0]) }
	sub names { opendir(my $directory, $_[0]) or return $!{ENOENT} ? () : die "$_[0]: $!\n"; return sort grep { !/^\./ } readdir $directory }

	"""##

let describe = ##"""
	my $name = shift;
	print "container yes\n" if -e '/run/systemd/container' || -e '/.dockerenv' || -e '/run/.containerenv';
	print "own_config $_\n" for settings("/etc/modprobe.d/zz-gyrum-$name.conf");
	print "own_list $_\n" for settings("/etc/modules-load.d/zz-gyrum-$name.conf");
	my %seen = ("zz-gyrum-$name.conf" => 1);
	for my $directory (map { "$_/modules-load.d" } qw(/etc /usr/local/lib /usr/lib)) {
		for my $list (grep { /\.conf$/ && !$seen{$_}++ } names($directory)) {
			print "other_list $directory/$list\n" if grep { tr/-/_/r eq $name } settings("$directory/$list");
		}
	}
	my $module = "/sys/module/$name";
	-e "$module/initstate" or exit;
	my $load = (stat $module)[1];
	print "load $load\n";
	print "outdated yes\n" if readlink("/run/gyrum-module-$name") eq $load;
	my @devices = grep { $_ ne 'module' } map { my $driver = "$module/drivers/$_"; grep { -l "$driver/$_" } names($driver) } names("$module/drivers");
	print "user the module $_\n" for names("$module/holders");
	print "user the device $_\n" for @devices;
	print "user the kernel or a program\n" if grep { $_ > 0 } lines("$module/refcnt");
	for my $parameter (names("$module/parameters")) {
		my $path = "$module/parameters/$parameter";
		my ($value) = eval { lines($path) };
		print "writable $parameter yes\n" if (stat $path)[2] & 0200;
		print "running $parameter $value\n" if $value =~ /^[ -~]+$/;
	}
	"""##

// A module that another file names is listed only if it is loaded, because packages also name those of optional hardware.
let listModules = ##"""
	for my $list (grep { /\.conf$/ } names('/etc/modules-load.d')) {
		my $own = $list =~ /^zz-gyrum-/ ? "/etc/modules-load.d/$list" : '';
		print "$_\t\t\t\t$own\n" for grep { $own || -e "/sys/module/$_/initstate" } map { tr/-/_/r } settings("/etc/modules-load.d/$list");
	}
	for my $config (grep { /^zz-gyrum-.*\.conf$/ } names('/etc/modprobe.d')) {
		for (settings("/etc/modprobe.d/$config")) {
			my ($directive, $name, @options) = split;
			print "$name\ttrue\t\t/etc/modprobe.d/$config\t\n" if $directive eq 'blacklist';
			print map { "$name\t\t$_\t/etc/modprobe.d/$config\t\n" } @options if $directive eq 'options';
		}
	}
	"""##

let writeInput = ["/usr/bin/install", "-D", "--mode=0644", "/dev/stdin"]
let option = #"\w+=[\w.,:/+@=-]+"#

plugin: {
	type:     "kernel_module"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0208-type-kernel-module"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	// A module brings kernel parameters and devices.
	wide: true
	restores: ["blocked", "loaded", "options", "state"]
	makes: [{kind: "file", field: "config_file"}, {kind: "file", field: "load_file"}, {kind: "kernel", field: "name"}]
	states: [
		{word: "built-in", when: facts: built_in: true},
		{word: "loaded", when: observed: loaded: true},
		{word: "blocked", when: observed: blocked: true},
		{word: "unloaded", when: observed: program: null},
	]
	observe: program_query: scope: ["id"]
	apply: program_change: scope: ["id"]
	programs: {
		queries: {
			// With a version that does not exist, modprobe omits the thousands of aliases.
			config: run: ["/sbin/modprobe", "--showconfig", "--set-version=none"]
			info: run: ["/sbin/modinfo", "${module|word}"]
			state: {run: ["/usr/bin/perl", "-", "${module|word}"], input: readHost + describe}
			modules: {run: ["/usr/bin/perl", "-"], input: readHost + listModules}
		}
		changes: {
			block: {
				run: [for word in writeInput {word}, "${config_file|path}"]
				input: "blacklist ${module|word}\ninstall ${module|word} /bin/false\n"
			}
			configure: {
				run: [for word in writeInput {word}, "${config_file|path}"]
				input: "options ${module|word} ${settings|line}\n"
				chosen: settings: "\(option)( \(option))*"
			}
			unconfigure: run: ["/bin/rm", "-f", "${config_file|path}"]
			enable: {run: [for word in writeInput {word}, "${load_file|path}"], input: "${module|word}\n"}
			disable: run: ["/bin/rm", "-f", "${load_file|path}"]
			load: run: ["/sbin/modprobe", "${module|word}"]
			// modprobe --remove would also unload the modules that this one needs, such as bridge with all its interfaces.
			unload: run: ["/sbin/rmmod", "${module|word}"]
			set: {
				run: ["/usr/bin/tee", "/sys/module/${module|word}/parameters/${parameter|word}"]
				input: "${value|line}"
				chosen: {parameter: #"\w+"#, value: #"\S+"#}
			}
			// The number of the module's directory in /sys changes with each load.
			mark_outdated: {
				run: ["/bin/ln", "-sfT", "${load|word}", "/run/gyrum-module-${module|word}"]
				chosen: load: #"\d+"#
			}
		}
		list: {
			query:   "modules"
			pattern: #"(?P<name>\w+)\t(?P<blocked>\w*)\t(?P<options>\S*)\t(?P<config_file>\S*)\t(?P<load_file>\S*)"#
			name:    "${name|word}"
			lists: ["options"]
			booleans: ["blocked"]
			adopt_only: true
		}
	}
}
