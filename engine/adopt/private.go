package adopt

import (
	"slices"
	"strings"

	"gyrum.ai/internal/lazy"
)

// firewallRules matches the output of iptables-save and ipset save, a ruleset of nftables, a script that adds rules, and a zone of
// firewalld.
var firewallRules = lazy.Regexp(`(?m)^\*(filter|nat|mangle|raw|security)\s*$|^create \S+ (hash|bitmap|list):|` +
	`^\s*(table \w+( \S+)? \{|add rule |flush ruleset)|^\s*(/\S+/)?(ip6?tables(-\w+)? (-t \w+ )?-[AIP]|nft (add|insert)) |^<(zone|policy|direct)\b`)

// firewallDirectory matches the configuration of firewalls whose files have no telling syntax.
var firewallDirectory = lazy.Regexp(`^/etc/(iptables|nftables[^/]*|firewalld|shorewall6?|ferm)(/|$)`)

// isFirewall reports whether a file has firewall rules. A plan must be able to show their changes, and an undo to restore them.
func isFirewall(f *file) bool {
	return firewallDirectory().MatchString(f.path) || firewallRules().Match(f.raw)
}

// allowOpenSecret is the comment that keeps gyrum lint from reporting the mode that a file has on the host.
const allowOpenSecret = "Everybody on the host can read this secret. Consider mode 0640 with the group of the service that reads it.\n" +
	"lint:allow open-secret"

// allowEnclosedSecret is that comment for a file in a directory that not everybody may enter.
const allowEnclosedSecret = "Only the mode of its directory keeps other users from reading this file.\n" +
	"lint:allow open-secret"

// allowUnitSecret is the comment for a unit file with a secret.
const allowUnitSecret = "Every user can read this secret with systemctl show. Consider a private file that EnvironmentFile= names.\n" +
	"lint:allow secret-in-unit"

// unitFile matches the files whose settings systemd shows to every user.
var unitFile = lazy.Regexp(`/systemd/((system|user)([./]|$)).*\.conf$|/systemd/(system|user)\.conf$|\.(service|socket|timer|mount|automount|path|target|container)$`)

// openSecretComment returns the comment for a secret whose own mode lets everybody read it.
func openSecretComment(f *file) string {
	if f.closed {
		return allowEnclosedSecret
	}
	return allowOpenSecret
}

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
	hasOnlyRules := isFirewall(f) && !strings.HasPrefix(string(f.raw), "#!/bin/") && !strings.HasPrefix(string(f.raw), "#!/usr/bin/")
	return func(line string) bool {
		isRule := hasOnlyRules && !strings.Contains(line, "#") || firewallRules().MatchString(line)
		return shipped[line] || crontabHeader().MatchString(line) || isRule && !HasSecret([]byte(line))
	}
}

// PrivateFiles returns the paths of the files that are encrypted whole, although adopt has found no password in them.
func (r *Role) PrivateFiles() (paths []string) { return r.private }

// Readable is a file that is private or has a password, and whose text is in a catalog. It may have a secret that reads like words.
type Readable struct {
	Path string `json:"path"`
	// In is the file of the catalog that has the text.
	In string `json:"in"`
}

// ReadableFiles returns the files of the role that a person must read before they are committed.
func (r *Role) ReadableFiles() (all []Readable) {
	resources := slices.Clone(r.Resources)
	for _, v := range r.revealed {
		resources = append(resources, v.resource)
	}
	for _, x := range resources {
		if !slices.Contains(r.readable, x.path()) {
			continue
		}
		in := "host-roles/" + r.Name + ".yaml"
		if source := x.Text("source"); source != "" {
			in = "host-roles/" + r.Name + "/files/" + source
		}
		all = append(all, Readable{Path: x.path(), In: in})
	}
	return slices.Compact(all)
}
