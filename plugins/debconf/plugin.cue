package debconf

// These scripts are fixed. Values reach them only as arguments or as data. They read the files of debconf, whose own programs need
// a large part of a second for each question.
let readDatabase = ##"""
	use strict;
	sub records {
		open(my $file, '<', "/var/cache/debconf/$_[0].dat") or return $!{ENOENT} ? () : die "$_[0].dat: $!\n";
		local $/ = '';
		return map { /^Name: (.*)/ ? ($1 => $_) : () } <$file>;
	}
	sub field { return $_[0] =~ /^$_[1]: ?(.*)/m ? $1 : undef }

	"""##

let withQuestions = ##"""
	my %questions = records('config');
	my %templates = records('templates');

	"""##

// The answer to a password question never leaves the program.
let describeTemplate = ##"""
	my $name = shift;
	my $question = $questions{$name};
	my $template = $templates{field($question, 'Template') // $name};
	my $type = field($template, 'Type');
	print "type $type\n" if $type;
	print "preseeded yes\n" if field($template, 'Description') eq 'Dummy template';
	print "seen yes\n" if field($question, 'Flags') =~ /\bseen\b/;
	print "shared yes\n" if (field($question, 'Template') // $name) ne $name;
	my $configured = field($template, 'Gyrum_configured');
	print "configured $configured\n" if defined $configured;

	"""##

let describeValue = ##"""
	my $value = field($question, 'Value');
	print "value $value\n" if defined $value && $type ne 'password';
	print "default yes\n" if $type ne 'password' && $value eq field($template, 'Default');
	print "fallback ", field($template, 'Default'), "\n" if $type ne 'password';
	my $choices = field($template, 'Choices-c') // field($template, 'Choices');
	my %variables = $question =~ /^ (\S+) = (.*)/mg;
	my @names = $choices =~ /\$\{([^{}]+)\}/g;
	exit if $type !~ /select$/ || grep { !length $variables{$_} } @names;
	print "computed yes\n" if $choices =~ s/\$\{([^{}]+)\}/$variables{$1}/g;
	print "choice ", s/\\([, ])/$1/gr, "\n" for split /(?<!\\),\s+/, $choices;
	"""##

let describePassword = ##"""
	my %passwords = records('passwords');
	print "stored yes\n" if length field($passwords{$name}, 'Value');
	"""##

let comparePasswords = ##"""
	my %passwords = records('passwords');
	while (<DATA>) {
		my ($name, $hex) = split;
		print field($passwords{$name}, 'Value') eq pack('H*', $hex) ? "1\n" : "0\n";
	}
	__DATA__

	"""##

// Some packages ask for a password with a question of the type string.
let recognizePasswords = ##"""
	sub isPassword {
		my ($name, $type) = ($_[0], field($_[1], 'Type'));
		return $type eq 'password' || $type eq 'string' && $name =~ /(passw(or)?d|passphrase|secret)\d*$/i;
	}

	"""##

// The flag seen remains when a package erases the answer. Only an installed package has md5sums.
let listPasswords = ##"""
	%questions = (%questions, records('passwords'));
	my %asked;
	for my $name (sort keys %questions) {
		my $question = $questions{$name};
		next if field($question, 'Flags') !~ /\bseen\b/ || !isPassword($name, $templates{field($question, 'Template')});
		push @{$asked{$_}}, $name for split /,\s*/, field($question, 'Owners');
	}
	my %installed = map { m{([^/:]+)(:[^/]+)?\.md5sums$} ? ($1 => 1) : () } glob '/var/lib/dpkg/info/*.md5sums';
	for my $owner (grep { $installed{s/:.*//r} } sort keys %asked) {
		print "the password that the installation of $owner has asked for (", join(', ', @{$asked{$owner}}), ")\n";
	}
	"""##

let listAnswers = ##"""
	for my $name (sort keys %questions) {
		my $question = $questions{$name};
		my $template = $templates{field($question, 'Template')};
		my $value = field($question, 'Value');
		next if field($question, 'Flags') !~ /\bseen\b/ || field($template, 'Type') !~ /^(string|boolean|select|multiselect)$/;
		next if $value eq '' || $value eq field($template, 'Default') || field($template, 'Description') eq 'Dummy template';
		next if isPassword($name, $template);
		my ($owner) = split /,/, field($question, 'Owners');
		print "$owner\t$name\t$value\n";
	}
	"""##

// The command DATA of debconf's protocol would do the same, but it silently does nothing without libtext-iconv-perl.
let recordAnswer = "Debconf::Db->load; Debconf::Template->get(shift)->gyrum_configured(shift); Debconf::Db->save"

plugin: {
	type:     "debconf"
	version:  1
	abi:      1
	verbs:    ["write", "remove"]
	decision: "0210-type-debconf"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	interprets: ["password"]
	restores: ["seen", "value"]
	makes: [{kind: "package_input", field: "package"}]
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: program: null},
	]
	observe: {
		package: scope: ["package"]
		program_query: scope: ["id"]
	}
	apply: program_change: scope: ["id"]
	programs: {
		queries: {
			value: {run: ["/usr/bin/perl", "-", "${question|word}"], input: readDatabase + withQuestions + describeTemplate + describeValue}
			password: {run: ["/usr/bin/perl", "-", "${question|word}"], input: readDatabase + withQuestions + describeTemplate + describePassword}
			compare: {run: ["/usr/bin/perl", "-"], input: readDatabase + comparePasswords, match: "${question|word} ${password|hex}\n"}
			answers: {run: ["/usr/bin/perl", "-"], input: readDatabase + withQuestions + recognizePasswords + listAnswers}
			passwords: {run: ["/usr/bin/perl", "-"], input: readDatabase + withQuestions + recognizePasswords + listPasswords}
		}
		changes: {
			set: {
				run: ["/usr/bin/debconf-set-selections"]
				input: "${package|word} ${question|word} ${kind|keyword} ${value|line}\n"
				chosen: kind: "string|boolean|select|multiselect|note|text|title"
			}
			// debconf would read a backslash and an n in its database as a line break.
			set_password: {
				run: ["/bin/sh", "-ec", #"IFS= read -r line; case $line in *\\n*) echo "debconf cannot store a backslash before an n" >&2; exit 1; esac; printf "%s\n" "$line" | debconf-set-selections"#]
				input: "${package|word} ${question|word} password ${password|line}\n"
			}
			// debconf empties a template whenever a script of its package runs, so this field lasts until the package is configured again.
			mark: {
				run: ["/usr/bin/perl", "-MDebconf::Db", "-MDebconf::Template", "-e", recordAnswer, "${question|word}", "${answer|word}"]
				chosen: answer: "x[0-9a-f]*|secret"
			}
			unsee: {run: ["/usr/bin/debconf-set-selections"], input: "${package|word} ${question|word} seen false\n"}
			reset: {run: ["/usr/bin/debconf-communicate", "--frontend=noninteractive", "${package|word}"], input: "RESET ${question|word}\n"}
			reset: requires: state: "absent"
			unregister: requires: state: "absent"
			unregister: {run: ["/usr/bin/debconf-communicate", "--frontend=noninteractive", "${package|word}"], input: "UNREGISTER ${question|word}\n"}
		}
		list: {
			query:      "answers"
			pattern:    #"(?P<package>[^\t]+)\t(?P<question>[^\t]+)\t(?P<value>.*)"#
			name:       "${question|word}"
			omitted:    "passwords"
			adopt_only: true
		}
	}
}
