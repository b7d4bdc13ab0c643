// Package nftables observes and loads one nftables table, and writes the script and units that load it at boot.
package nftables

import (
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// Program is the path of nft.
const Program = "/usr/sbin/nft"

// Table names a table.
type Table struct{ Family, Name string }

var validTable = lazy.Regexp(`^(ip|ip6|inet|arp|bridge|netdev) [A-Za-z][A-Za-z0-9_-]{0,63}$`)

// Valid reports whether the family and the name are safe in a script, a command line and a file name.
func (t Table) Valid() bool { return validTable().MatchString(t.Family + " " + t.Name) }

// String returns the table as nft names it.
func (t Table) String() string { return "table " + t.Family + " " + t.Name }

// Removal returns a script that deletes the table, whether it exists or not.
func (t Table) Removal() string { return t.String() + "; delete " + t.String() + "; " }

// opening has no line break, so that nft's errors have the line numbers of the declared rules.
func (t Table) opening() string { return t.Removal() + t.String() + " { " }

const closing = "\n}\n# Managed by gyrum.\n"

// Script returns a script that replaces the table in one transaction. The rules must have passed Check.
func (t Table) Script(rules string) string { return t.opening() + rules + closing }

// Rules reverts Script.
func (t Table) Rules(script string) string {
	return strings.TrimSuffix(strings.TrimPrefix(script, t.opening()), closing)
}

// Path returns where the script is stored.
func (t Table) Path() string { return "/etc/gyrum-nftables/" + t.Family + "-" + t.Name + ".nft" }

// Unit returns the name of the service that loads the table at boot.
func (t Table) Unit() string { return "gyrum-nftables-" + t.Family + "-" + t.Name + ".service" }

// File is a regular file with a text, or a symlink with a target.
type File struct{ Path, Text, Target string }

// Files returns the files that load the table at boot, and again whenever nftables.service has flushed the rule set.
func (t Table) Files(rules string) []File {
	const dir, header = "/etc/systemd/system/", "# Managed by gyrum.\n"
	load := Program + " -f " + t.Path() + "\n"
	return []File{
		{Path: t.Path(), Text: t.Script(rules)},
		{Path: dir + t.Unit(), Text: header + "[Unit]\nDescription=nftables " + t.String() + "\nDefaultDependencies=no\nAfter=nftables.service\n" +
			"Wants=network-pre.target\nBefore=network-pre.target sysinit.target\n\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=" + load +
			"\n[Install]\nWantedBy=sysinit.target\n"},
		{Path: dir + "sysinit.target.wants/" + t.Unit(), Target: dir + t.Unit()},
		{Path: dir + "nftables.service.d/zz-" + strings.TrimSuffix(t.Unit(), ".service") + ".conf",
			Text: header + "[Service]\nExecStartPost=-" + load + "ExecReload=-" + load},
	}
}

var (
	// nft has no escapes in strings.
	stringOrComment = lazy.Regexp(`"[^"]*"|#.*`)
	include         = lazy.Regexp(`(^|[\s;{}])include($|[^\w./-])|include\s*(\\|'')`)
	topLevel        = lazy.Regexp(`^\s*(table|flush)\s`)
)

// Check returns an error if the rules could reach outside their table. The rest of the syntax is left to nft.
func Check(rules string) error {
	depth := 0
	for i, line := range strings.Split(rules, "\n") {
		code, problem := stringOrComment().ReplaceAllString(line, " ''"), ""
		switch {
		case strings.ContainsFunc(line, func(r rune) bool { return r < ' ' && r != '\t' }):
			problem = "has a control character"
		case strings.Contains(code, `"`):
			problem = "has a string without a closing quote"
		case include().MatchString(code):
			problem = "includes a file"
		case topLevel().MatchString(code):
			problem = "has a command that is not valid inside a table"
		}
		for _, c := range code {
			if c == '{' {
				depth++
			} else if c == '}' {
				if depth--; depth < 0 {
					problem = "closes the table"
				}
			}
		}
		if problem != "" {
			return fmt.Errorf("line %d of the rules %s", i+1, problem)
		}
	}
	if depth > 0 {
		return errors.New("the rules lack a closing brace")
	}
	return nil
}
