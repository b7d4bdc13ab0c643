package discover

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/internal/effect/gates"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/own"
	"gyrum.ai/internal/util/lazy"
)

// everyoneMay reports whether every user has a permission on a file or directory, by its mode and its ACL.
func (m *Machine) everyoneMay(path string, info fs.FileInfo, permission uint32) bool {
	acl, err := accessACL(m.host.path(path))
	return err == nil && fsys.EveryoneMay(own.Info(info), acl, permission)
}

// isClosed reports whether some users cannot reach what is in a folder, by its name or where its links lead.
func (m *Machine) isClosed(folder string) bool {
	for _, dir := range slices.Compact([]string{folder, m.resolved(folder)}) {
		for ; dir != "/"; dir = filepath.Dir(dir) {
			info, err := os.Stat(m.host.path(dir))
			if err != nil || !m.everyoneMay(dir, info, fsys.MayEnter) {
				return true
			}
		}
	}
	return false
}

// isPrivate reports whether not everybody may read the file at a path, or where a link there leads.
func (m *Machine) isPrivate(path string) bool {
	f := m.look(m.resolved(path))
	return f != nil && f.private
}

// rulesOnly matches the tables that are private by convention, and that gates does not have.
var rulesOnly = lazy.Regexp(`/pg_(hba|ident)\.conf$|^/var/spool/cron/crontabs/`)

// mustBeEncrypted reports whether a file is private, and none of those whose text a plan has to
// read: rules for access, crontabs and Compose files. The manual names these exceptions.
func mustBeEncrypted(f *file) bool {
	if !f.private || f.plain || f.use == composeFile {
		return false
	}
	hasRules := gates.Has(f.path, gates.HoldsLogins|gates.Restricts) || rulesOnly().MatchString(f.path)
	return !hasRules && !hasOnlyFirewallRules(f)
}

// StaysText reports whether a private file is one of the exceptions that adopt does not encrypt.
func StaysText(path string, raw []byte) bool {
	return !mustBeEncrypted(&file{path: path, raw: raw, private: true})
}

var (
	// ruleset matches the output of iptables-save and ipset save, and a ruleset of nftables.
	ruleset = lazy.Regexp(`(?m)^\*(filter|nat|mangle|raw|security)\s*$|^create \S+ (hash|bitmap|list):|` +
		`^\s*(table (ip6?|inet|arp|bridge|netdev) \S+ \{|type \w+ hook \w+ |flush ruleset)`)
	// ruleCommand matches a line of a script that changes the rules.
	ruleCommand = lazy.Regexp(`^\s*((/\S+/)?(ip6?tables(-\w+)? (-t \w+ )?-[AIPFNX]|nft (add|insert))( |$)|` +
		`add (table|chain|rule) )`)
	// firewallDirectory matches the configuration of firewalls whose files have no telling syntax.
	firewallDirectory = lazy.Regexp(`^/etc/(iptables|nftables[^/]*|firewalld|shorewall6?|ferm)(/|$)`)
)

// isRuleset reports whether a file is the configuration of a firewall, and no script.
func isRuleset(f *file) bool {
	text := string(f.raw)
	isScript := strings.HasPrefix(text, "#!/bin/") || strings.HasPrefix(text, "#!/usr/bin/")
	return !isScript && (firewallDirectory().MatchString(f.path) || ruleset().MatchString(text))
}

// hasOnlyFirewallRules reports whether a file is a ruleset, or a script that has rules and no other command.
func hasOnlyFirewallRules(f *file) bool {
	if isRuleset(f) {
		return true
	}

	hasRule := false
	for line := range strings.Lines(string(f.raw)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		if !ruleCommand().MatchString(line) {
			return false
		}
		hasRule = true
	}
	return hasRule
}

// allowUnitSecret is the comment for a unit file with a secret.
const allowUnitSecret = "Every user can read these settings with systemctl show. " +
	"Put secrets into a private file that EnvironmentFile= names.\n" +
	"lint:allow secret-in-unit"

// unitFile matches the files whose settings systemd shows to every user.
var unitFile = lazy.Regexp(`/systemd/((system|user)([./]|$)).*\.conf$|/systemd/(system|user)\.conf$|\.(service|socket|timer|mount|automount|path|target|container)$`)

// public matches files that only some may read, and that have no secrets although their values look random.
var public = lazy.Regexp(`/\.ssh/authorized_keys$|^/etc/ufw/\w+\.(rules|init)$`)

// isHidden reports whether not everybody may read a file, or should be able to.
func isHidden(f *file) bool {
	isForSecrets := f.use == variablesFile || f.use == secretFile || f.isDeclared
	return (isForSecrets || f.closed && !f.content || f.info.Mode()&0o004 == 0) && !public().MatchString(f.path)
}

// crontabHeader matches the lines with which crontab(1) begins a table.
var crontabHeader = lazy.Regexp(`^# \((\S+ installed on |Cron version -- )`)

// publicLines returns a test for the lines of a file that have no secret whatever they look like: those of its package, and the rules
// of a firewall, which a plan must be able to show and judge.
func (m *Machine) publicLines(f *file) func(line string) bool {
	shipped := map[string]bool{}
	for _, raw := range append(m.samples(f), m.original(f).raw) {
		for line := range strings.Lines(string(raw)) {
			shipped[strings.TrimRight(line, "\r\n")] = true
		}
	}
	hasOnlyRules := isRuleset(f)
	return func(line string) bool {
		looksLikeRule := ruleset().MatchString(line) || ruleCommand().MatchString(line)
		isRule := looksLikeRule || (hasOnlyRules && !strings.Contains(line, "#"))
		return shipped[line] || crontabHeader().MatchString(line) || isRule && !HasSecret([]byte(line))
	}
}

// Encrypted is a file that is encrypted only because not everybody on the host may read it.
type Encrypted struct {
	Path string `json:"path"`
	// Ref is the reference to the secret that has its text.
	Ref string `json:"secret_ref"`
}

// EncryptedFiles returns the files of the role that a person may make plain after reading them.
func (r *Role) EncryptedFiles() (all []Encrypted) {
	for _, x := range r.Resources {
		ref, isSecret := x.Value("content").(role.SecretRef)
		if isSecret && x.mayBePlain {
			all = append(all, Encrypted{Path: x.path(), Ref: ref.Ref})
		}
	}
	return all
}
