package ansiblerun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/util/lazy"
)

// item is a resource with its place in the playbook.
type item struct {
	discover.Resource
	// at is the index of the step whose place the item takes. steps are all that manage it.
	at    int
	steps []*step
	// content is a file's public content, and secrets are the paths of the secrets that the item uses.
	content []byte
	secrets []string
	// triggers has the items for restart_on, reload_on and run_on, by field.
	triggers map[string][]*item
	// handler is the handler that a command stands for.
	handler *task
	dropped bool
}

// deriver turns a recording into roles.
type deriver struct {
	*recording
	machine func(path string) hostscan.Entry
	hidden  vault

	items []*item
	byID  map[string]*item
	paths map[string]*history
	// replayed has the steps that become commands or checkouts. Their effects are compared, but not declared.
	replayed map[*step]bool
	secrets  map[string][]byte
	// respelled has the files whose entries gyrum writes in another form or place, so that their content differs.
	respelled map[string]bool
	// moved has the lines that move from each crontab to /etc/cron.d, and jobTitles the job for each name there.
	moved     map[string][]string
	jobTitles map[string]string

	// declared has the role of each resource that the host has already, and required those roles that the new one must follow.
	// roleName is the new one's. Only a saved command has them.
	declared map[string]string
	required []string
	roleName string

	roles                     []*discover.Role
	notConverted, notCompared []Finding
}

func derive(r *recording, o Options, machine func(string) hostscan.Entry) (*deriver, error) {
	d := &deriver{recording: r, machine: machine, hidden: r.Vault.Hidden(), byID: map[string]*item{}, paths: map[string]*history{},
		replayed: map[*step]bool{}, secrets: map[string][]byte{}, respelled: map[string]bool{},
		moved: map[string][]string{}, jobTitles: map[string]string{}, declared: o.declared, roleName: o.Path}
	for _, s := range d.Steps {
		d.convert(s)
	}
	d.declareFiles()
	d.placeAfterHomes()
	d.declareRemovals()
	d.declareFirewall()
	d.connectHandlers()
	d.notConverted = append(d.notConverted, r.Doubts...)
	for _, t := range d.Skipped {
		if !t.readsOnly() && t.Handler == "" {
			d.notCompared = append(d.notCompared, t.finding(t.Module, "skipped because of an earlier result; another machine may need it"))
		}
	}
	for _, name := range d.OtherPlays {
		d.notCompared = append(d.notCompared, Finding{Subject: "play " + name, Detail: "not run, because it is for other hosts"})
	}
	if len(d.items) == 0 && d.Script != nil {
		return nil, errNothingToDeclare
	}
	if len(d.items) == 0 {
		return nil, fmt.Errorf("no task of %s manages anything on host %s; check --inventory and --limit", o.Path, d.Host)
	}
	return d, d.assemble(o)
}

func (d *deriver) convert(s *step) {
	refusal := s.refusal()
	if refusal != "" {
		d.refuse(s, s.Module, refusal)
	}
	if refusal != "" || s.readsOnly() {
		if s.Offline && refusal == "" {
			d.notCompared = append(d.notCompared, s.finding(s.Module, "the copy cannot reach other hosts"))
		}
		d.track(s, false)
		return
	}
	if s.Failed && !s.Query {
		d.notCompared = append(d.notCompared, s.finding(s.Module, "failed in the copy, and the playbook went on"))
	}
	if s.RunOnce {
		d.refuse(s, s.Module, "it has run_once and the play has several hosts, but every host with the role gets its effect")
	}
	d.replay(s)
	effects := d.track(s, !d.replayed[s])
	if d.replayed[s] {
		return
	}
	if s.Conditional && s.Handler == "" && s.is(fileModules) && !s.seeds() {
		d.notCompared = append(d.notCompared, s.finding(s.Module, "it ran because of an earlier result, but the roles enforce its effect at every apply"))
	}
	if networkQuery().MatchString(s.commandLine()) {
		d.refuse(s, s.Module, blind)
	}
	d.declarePackages(s)
	d.declareAccounts(s)
	d.declareUnits(s)
	if !d.declareLive(s) {
		d.judge(s, effects > 0 || len(s.Changes.Keys) > 0)
	}
}

// refusal returns why nothing of a step can be converted, or "".
func (s *step) refusal() string {
	switch {
	case s.withheld() != "":
		return s.withheld()
	case s.readsOnly():
	case s.Delegate != "" || s.is("fetch"):
		return "delegated to the control machine; it ran only inside the copy"
	case s.Offline:
		return "it needs the network, and the copy reaches only package sources"
	case len(s.own()) > hostscan.MaxPaths && !s.is("git") && s.arg("creates") == "" && s.arg("state") != "absent":
		return fmt.Sprintf("it manages more than %d paths; use a package or a download", hostscan.MaxPaths)
	case s.arg("deb") != "":
		return "gyrum installs packages only from apt sources"
	case s.is(serviceModules) && cmp.Or(s.arg("scope"), "system") != "system":
		return "gyrum manages only system units"
	case s.is("file") && s.arg("state") == "hard":
		return "gyrum does not manage hard links"
	}
	return ""
}

// networkQuery matches commands that ask for the machine's addresses, interfaces or routes.
var networkQuery = lazy.Regexp(`\bhostname\s+(-\w*[IiA]|--\S*(address|fqdns))`, `\bip\s+(-\S+\s+)*(a|addr\w*|r|ro|route|l|link)\b`,
	`\b(ifconfig|networkctl|nmcli|ethtool)\b`, `/(sys/class|proc)/net/`)

const blind = "it asks about the network, and the copy lacks this machine's addresses; use a fact such as ansible_default_ipv4"

var sqlQuery = lazy.Regexp(`(?i)\b(select|show)\s`, `\s(-\w*l\w*|--list)\b`)

// changingWord matches commands that are not queries, although authors often mark them with changed_when: false.
var changingWord = lazy.Regexp(`(?i)[\s"';](delete|drop|alter|insert|create|grant|revoke|flush|enable|disable|add|remove|(set|update)\s+\w+)[\s_]`, `sysctl\s+-w`, `>\s*/(proc|sys)/`)

var kernelWrite = lazy.Regexp(`\bsysctl\s+(-\S+\s+)*["']?[\w./-]+=`, `(>|\btee\s+(-\S+\s+)*)\s*["']?/(proc/sys|sys)/`)

// hostDependent matches commands that may affect more paths on another host.
var hostDependent = lazy.Regexp(`(^|[\s;&|(/])rm\s`, `/[\w.-]*\*`, `\bch(mod|own|grp)\s+-\w*R`)

// judge reports a step whose meaning the derived resources may not cover.
func (d *deriver) judge(s *step, visible bool) {
	switch {
	case s.is(fileModules) && (s.arg("attributes", "attr") != "" || s.arg("setype", "seuser") != "" && d.machine("/sys/fs/selinux/enforce").Kind != hostscan.Absent):
		d.refuse(s, s.Module, "file attributes and SELinux contexts are not converted")
	case s.is(packageModules), s.is(serviceModules), s.is("user group tempfile cron cronvar sysctl"), d.declaresRules(s),
		tempfile().MatchString(s.arg("path", "dest")), len(s.Named) > 0, s.Failed && !visible && !s.is(commandModules):
	case s.is(commandModules) && kernelWrite().MatchString(s.commandLine()):
		d.refuse(s, s.Module, "it changes a kernel setting; declare a sysctl or a command")
	case s.is(commandModules) && s.usesOnly(queryPrograms) && (visible || !strings.Contains(s.commandLine(), ">")):
	case s.is(commandModules) && s.usesOnly(queryPrograms+filePrograms) && visible:
		if hostDependent().MatchString(s.commandLine()) {
			d.notCompared = append(d.notCompared, s.finding(s.Module, "the roles have only the paths that it found on this machine"))
		}
	case s.is(commandModules) && d.managedElsewhere(s) && s.usesOnly("iptables ip6tables nft"): // a first-time flush; the rules are compared
	case s.RebuiltLibraries:
		d.refuse(s, s.Module, "it rebuilds "+hostscan.LibraryCache+"; declare a command with run_on")
	case s.Query && !visible && !changingWord().MatchString(s.script()) && (!s.TouchedData || sqlQuery().MatchString(s.script())):
		d.notCompared = append(d.notCompared, s.finding(s.Module, "taken for a query, because it has changed_when: false"))
	case s.TouchedData:
		d.refuse(s, s.Module, "the data of a running service changed while it ran; "+
			"ignore this if the service wrote that data in the background")
	case !visible:
		d.refuse(s, s.Module, "it changed no file, package, account or unit in the copy, so its purpose is unknown")
	default:
		d.notCompared = append(d.notCompared, s.finding(s.Module, "the roles have what it wrote, but do not run it; other effects are unknown"))
	}
}

// refuse reports something that is not converted, and leaves a comment in its place.
func (d *deriver) refuse(s *step, subject, why string) {
	f := s.finding(subject, why)
	if slices.Contains(d.notConverted, f) {
		return
	}
	d.notConverted = append(d.notConverted, f)
	comment := d.hidden.Redact(fmt.Sprintf("Not converted: %s (%s): %s: %s.", s.Name, s.Source, subject, why))
	d.items = append(d.items, &item{Resource: discover.Resource{Comment: strings.Join(strings.Fields(comment), " ")}, at: d.place(s)})
}

// declare returns the item for a resource, which it adds at the step's place if it is new.
func (d *deriver) declare(s *step, r discover.Resource) *item {
	it := d.byID[r.ID()]
	if it == nil {
		it = &item{Resource: r, at: d.place(s), triggers: map[string][]*item{}}
		d.byID[r.ID()], d.items = it, append(d.items, it)
	}
	it.steps = append(it.steps, s)
	return it
}

// place returns a step's index. A handler takes the place of the last task of its role.
func (d *deriver) place(s *step) int {
	at := slices.Index(d.Steps, s)
	for i := at; i >= 0; i-- {
		if d.Steps[i].Handler == "" && d.Steps[i].Role == s.Role {
			return i
		}
	}
	return at
}
