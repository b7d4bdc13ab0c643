package main

import "regexp"

// command is one row of the set commands. Its scripts run in the catalog, and can call the functions of stages.go.
type command struct {
	// run is the shell command that is measured, and exit the status that it must end with.
	run  string
	exit int
	// note distinguishes it from the other rows of the same command.
	note string
	// host and desk prepare these machines, in this order. verify then tests the host and the catalog
	// without gyrum. A row with any of the three is followed by a return to the saved state.
	host, desk, verify string
	// against names the row with whose CPU time this one's is compared.
	against string
	// isOnHost is set for a command of the host in a stage of the desk.
	isOnHost bool
	// isTooMuchForRelease is set if 0.11.0 needs minutes or gigabytes above the small size.
	isTooMuchForRelease bool
}

// omitted matches the parts of a command line that a row's name does without.
var omitted = regexp.MustCompile(`^gyrum | --auto-confirm| --yes| --soak 0s| (host:)?h0| \$\(.*\)|\$| <.*`)

// String returns the row's name.
func (c command) String() string {
	name := omitted.ReplaceAllString(c.run, "")
	if c.note != "" {
		name += ": " + c.note
	}
	return name
}

// leftOut has the reason for each command that has no row. Some flags have none either: rehearse --fresh
// and --release need a mirror, patch --images needs a registry, and adopt --from-ansible needs a playbook.
var leftOut = map[string]string{
	"agent":         "a daemon; the rows of the hub include its work",
	"plugin export": forOnePlugin,
	"plugin test":   forOnePlugin,

	"completion bash":       fixedText,
	"completion fish":       fixedText,
	"completion powershell": fixedText,
	"completion zsh":        fixedText,

	"completion": onlyAGroup,
	"fleet":      onlyAGroup,
	"plugin":     onlyAGroup,
	"role":       onlyAGroup,
	"secret":     onlyAGroup,
	"ssh":        onlyAGroup,
	"tape":       onlyAGroup,
}

const (
	forOnePlugin = "needs a custom type, and does not depend on the catalog's size"
	fixedText    = "prints a fixed script"
	onlyAGroup   = "only groups other commands"
)

var catalogCommands = []command{
	{run: "gyrum validate"},
	{run: "gyrum lint", against: "validate"},
	{run: "ci/check", isTooMuchForRelease: true},
	{run: "gyrum hosts"},
	{run: "gyrum render h0"},
	{run: "gyrum render h0 --file /etc/$ROLE/site-main.conf"},
	{run: "gyrum explain host h0"},
	{run: "gyrum explain value h0 $ROLE.port"},
	{run: "gyrum explain file"},
	{run: "gyrum pin"},
	{run: "gyrum role list"},
	{run: "gyrum schema drift-report"},
	{run: "gyrum version"},
	{run: "gyrum plugin list"},
	{run: "gyrum plugin inspect file"},
	{run: "gyrum secret show $ROLE"},
	{run: "gyrum secret rekey"},
	{run: "gyrum secret key ~/age.key"},
	{run: "gyrum plugin prime file", desk: "rm -rf /var/cache/gyrum"},
	{run: "gyrum lint --fix", note: "one edit", against: "validate",
		desk: "edit_role", verify: "grep -x 'version: 2' host-roles/$ROLE.yaml"},
	{run: "gyrum diff-catalog HEAD", note: "one edit", desk: "edit_role", exit: 2},
	{run: "gyrum diff-catalog HEAD", note: "all files changed", desk: "change_files", exit: 2},
	{run: "gyrum init new", verify: "test -s new/catalog.yaml"},
	{run: "gyrum init --update", desk: "rm schemas/host.v1.json", verify: "test -s schemas/host.v1.json"},
	{run: "gyrum lock", verify: "test -s gyrum.lock"},
	{run: "gyrum plugin verify", desk: "gyrum lock"},
	{run: "gyrum plugin new x_note", verify: "test -d plugins/x_note"},
	{run: "gyrum role add auto_updates --host h1", verify: "grep auto_updates hosts/h1.yaml"},
	{run: "gyrum role update", desk: "gyrum role add auto_updates"},
	{run: "gyrum role to-cue $ROLE", verify: "test -s host-roles/$ROLE.cue"},
	{run: "gyrum secret generate --force $ROLE", verify: changedSecret},
	{run: "gyrum secret set $ROLE </etc/machine-id", verify: changedSecret},
	{run: "gyrum secret edit $ROLE", verify: changedSecret},
	{run: "gyrum secret rekey --force", verify: changedSecret},
}

const changedSecret = "git diff --name-only | grep secrets/$ROLE.age"

var localCommands = []command{
	{run: "gyrum check"},
	{run: "gyrum check --no-cache"},
	{run: "gyrum status"},
	{run: "gyrum doctor"},
	{run: "gyrum doctor --backups", exit: 1},
	{run: "gyrum history"},
	{run: "gyrum history /etc/many"},
	{run: "gyrum history verify"},
	{run: "gyrum events"},
	{run: "gyrum show last"},
	{run: "gyrum untracked /etc"},
	{run: "gyrum tape cat /var/tmp/h0.tape"},
	{run: "gyrum patch --dry-run"},
	{run: "gyrum replay --against . /var/tmp/h0.tape", host: "change_files", exit: 2},
	{run: "gyrum test", host: "gyrum test --add /var/tmp/h0.tape h0"},
	{run: "gyrum check --diff", note: "all files changed", host: "change_files", exit: 2},
	{run: "gyrum apply --auto-confirm", note: "one file", host: "add_file", verify: "has second 1"},
	{run: "gyrum apply --auto-confirm", note: "all files changed, beside roles with secrets",
		host: "change_files", verify: "has second $FILES"},
	{run: "gyrum apply --auto-confirm", note: "all files new",
		host: "start_with_files_only", verify: "has first $FILES"},
	{run: "gyrum apply --auto-confirm", note: "all files pruned", against: "apply: all files new",
		host: "start_with_files_only; drop_other_hosts; apply; delete_files", verify: "has first 0"},
	// A prune first validates the whole catalog.
	{run: "gyrum apply --auto-confirm", note: "all files pruned, beside all hosts", against: "apply: all files new",
		host: "start_with_files_only; apply; delete_files", verify: "has first 0"},
	{run: "gyrum undo last --auto-confirm", note: "all files new", against: "apply: all files new",
		host: "start_with_files_only; apply", verify: "has first 0"},
	{run: "gyrum apply --auto-confirm", note: "all files changed",
		host: "start_with_files_only; apply; change_files", verify: "has second $FILES"},
	{run: "gyrum undo last --auto-confirm", note: "all files changed", against: "apply: all files changed",
		host: "start_with_files_only; apply; change_files; apply", verify: "has first $FILES"},
	{run: "gyrum cleanup --auto-confirm", note: "all files", host: "drop_role", verify: "has first 0"},
	{run: "gyrum confirm", host: "add_file; apply --confirm-within 10m",
		verify: "test ! -e /var/lib/gyrum/pending.json"},
	{run: "gyrum pause --for 1h --reason test", verify: "test -s /var/lib/gyrum/paused.json"},
	{run: "gyrum history prune --runs 1", verify: "test $(ls /var/lib/gyrum/runs/*.jsonl | wc -l) = 1"},
	{run: "gyrum patch --auto-confirm", host: "outdate_package", verify: "is_patched"},
	{run: "gyrum bootstrap --catalog /c", host: "add_file", verify: "has second 1"},
	{run: "gyrum rehearse", host: "add_file", verify: "has second 0"},
	{run: "gyrum rehearse -- touch /etc/many/new", verify: "test ! -e /etc/many/new"},
	{run: "gyrum adopt", note: "the whole host", host: "empty_catalog", verify: adoptedHost},
	{run: "gyrum adopt file:/etc/shells --role many", verify: "grep /etc/shells host-roles/many.yaml"},
	{run: "gyrum adopt --drift --auto-confirm", note: "a tenth of the files edited", isTooMuchForRelease: true,
		host: "edit_files", verify: keptEdits},
}

const (
	adoptedHost = "grep -r $ROLE-worker.service host-roles"
	keptEdits   = "has second $((FILES / 10)) host-roles"
)

// upgrade leaves the host with only the programs that the next command uploads.
const upgrade = "rm -r /var/lib/gyrum/ssh; "

var sshCommands = []command{
	{run: "gyrum ssh check h0"},
	{run: "gyrum ssh status h0"},
	{run: "gyrum ssh doctor h0"},
	{run: "gyrum ssh history h0"},
	{run: "gyrum ssh show h0"},
	{run: "gyrum ssh untracked /etc h0"},
	{run: "gyrum ssh run h0 -- true"},
	{run: "gyrum ssh check h0", note: "first contact", host: upgrade + "rm -r /var/cache/gyrum"},
	{run: "gyrum ssh apply h0 --auto-confirm", note: "one file", host: "add_file", verify: "has second 1"},
	{run: "gyrum ssh apply h0 --auto-confirm", note: "all files changed",
		host: "change_files", verify: "has second $FILES"},
	{run: "gyrum ssh undo h0 --auto-confirm", note: "one file, after an upgrade",
		host: upgrade + "add_file", desk: "ssh_apply", verify: "has second 0"},
	{run: "gyrum ssh cleanup h0 --auto-confirm", note: "one file, after an upgrade",
		host: upgrade + "sed -i /^prune:/d catalog.yaml; commit; add_file", desk: "ssh_apply; git checkout host-roles",
		verify: "has second 0"},
	{run: "gyrum ssh confirm h0", host: "add_file", desk: "ssh_apply --confirm-within 10m",
		verify: "test ! -e /var/lib/gyrum/pending.json"},
	{run: "gyrum ssh pause h0 --for 1h --reason test", verify: "test -s /var/lib/gyrum/paused.json"},
	{run: "gyrum ssh patch h0 --auto-confirm", host: "outdate_package", verify: "is_patched"},
	{run: "gyrum ssh rehearse h0", host: "add_file", verify: "has second 0"},
	{run: "gyrum ssh adopt h0", note: "the whole host", host: "empty_catalog", verify: adoptedHost},
	{run: "gyrum ssh adopt h0 --drift --auto-confirm", note: "a tenth of the files edited", isTooMuchForRelease: true,
		host: "edit_files", verify: keptEdits},
	{run: "gyrum ssh remove h0", verify: "test ! -e /var/lib/gyrum/ssh"},
}

var hubCommands = []command{
	{run: "gyrum fleet status", exit: 1}, // the other hosts have not joined,
	{run: "gyrum fleet rollouts"},
	{run: "gyrum fleet open"},
	{run: "gyrum fleet invite h1"},
	{run: "gyrum agent status", isOnHost: true},
	{run: "gyrum fleet check h0"},
	{run: "gyrum fleet publish", desk: "add_file; commit"},
	{run: "gyrum fleet plan host:h0", desk: "publish_change", exit: 2},
	{run: "gyrum fleet plan host:h0 --against .", desk: "change_files", exit: 2},
	{run: "gyrum fleet approve host:h0 --yes --soak 0s --wait", desk: "publish_change", verify: "has second 1"},
	{run: "gyrum fleet undo $(cat ~/ID) --yes --soak 0s --wait",
		desk:   "publish_change; roll_out; gyrum fleet rollouts | awk 'NR == 2 { print $1 }' >~/ID",
		verify: "has second 0"},
	{run: "gyrum fleet stop", desk: "publish_change; gyrum fleet approve host:h0 --yes; await '1 in sync'"},
	{run: "gyrum fleet promote --force", desk: "publish_change --to host:h0"},
	{run: "gyrum fleet cosign --yes", desk: `ssh-keygen -q -t ed25519 -N '' -f key
		echo "ann namespaces=\"approval@gyrum.ai\" $(cat key.pub)" >>signers`},
	{run: "gyrum fleet patch host:h0 --yes --soak 0s --wait", host: "outdate_package", verify: "is_patched"},
	{run: "gyrum fleet remove h0", desk: "true"},
	{run: "gyrum ssh join h0 --replace", host: "leave_hub", verify: "systemctl is-active gyrum-agent"},
	{run: "gyrum join $(cat invitation)", isOnHost: true, host: "leave_hub",
		desk:   "gyrum fleet invite --replace h0 | grep -o 'gj1[^ ]*' >invitation",
		verify: "systemctl is-active gyrum-agent"},
	{run: "gyrum fleet init root@desk", verify: "test -s hub.url",
		desk: "systemctl stop gyrum-hub; rm -r hub.url /var/lib/gyrum-hub/*; cp /mnt/hub/config.yaml /etc/gyrum-hub"},
}
