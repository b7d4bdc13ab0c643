package prune

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/lazy"
)

// firewallProgram matches the name of a program that loads or flushes rules, as a word of a script.
var firewallProgram = lazy.Regexp(`(?m)(^|[\s/"'=;&|(-])` +
	`(nft|ip6?tables(-[a-z-]+)?|ufw|netfilter-persistent|ferm|shorewall6?)` +
	`($|[\s"';)])`)

const longestScript = 1 << 20

// firewallUsers returns the ids of the pruned oneshot services whose ExecStop= changes the
// firewall, and, if there is one, those of the commands that visibly change it too.
func (p *Pruner) firewallUsers(resources []drift.Resource) map[string]bool {
	tree := files.Own(p.Machine.Reading().FS)
	users := map[string]bool{}
	for i := range resources {
		r := &resources[i]
		kind, name := r.Owned()
		if r.Pruned == "" || kind != drift.Unit {
			continue
		}

		settings, _ := livestate.PresentUnits(tree).Find(name).Settings() // an unreadable unit stops as others do
		settings = settings.Expand(name)
		stop := slices.Concat(settings.Words("Service", "ExecStop"), settings.Words("Service", "ExecStopPost"))
		if settings.Last("Service", "Type") == "oneshot" && changesFirewall(tree, stop) {
			users[r.ID] = true
		}
	}
	if len(users) == 0 {
		return nil
	}

	for i := range resources {
		argv, err := declares.CommandLine(resources[i].Field("run"))
		if err == nil && changesFirewall(tree, argv) {
			users[resources[i].ID] = true
		}
	}
	return users
}

// changesFirewall reports whether a command line, or a script that it names, has a
// firewall program.
func changesFirewall(tree files.Tree, argv []string) bool {
	line := strings.Join(argv, " ")
	isFirewallScript := func(word string) bool {
		file := strings.TrimLeft(word, "-+!:@") // the prefixes of systemd.service(5)
		if !path.IsAbs(file) {
			return false
		}

		info, _, err := tree.Follow(file)
		if err != nil || info.Size > longestScript {
			return false
		}

		text, _ := livestate.PresentText(tree, file)
		isBinary := slices.Contains(text, 0)
		return !isBinary && firewallProgram().Match(text)
	}
	return firewallProgram().MatchString(line) || slices.ContainsFunc(strings.Fields(line), isFirewallScript)
}
