package nftables

import (
	"strings"

	"gyrum.ai/internal/util/lazy"
)

var (
	usesSSHPorts    = lazy.Regexp(`\$sshd_ports\b`)
	definesSSHPorts = lazy.Regexp(`\bdefine\s+sshd_ports\b`)
)

// NeedsSSHPorts reports whether rules use the variable $sshd_ports and leave its definition to gyrum.
func NeedsSSHPorts(rules string) bool {
	code := withoutComments(rules)
	return usesSSHPorts().MatchString(code) && !definesSSHPorts().MatchString(code)
}

// WithSSHPorts returns rules in which the ports of sshd stand for that variable. It calls ports only if the rules need them.
func WithSSHPorts(rules string, ports func() ([]string, error)) (string, error) {
	if !NeedsSSHPorts(rules) {
		return rules, nil
	}
	found, err := ports()
	if err != nil {
		return rules, err
	}
	return usesSSHPorts().ReplaceAllLiteralString(rules, "{ "+strings.Join(found, ", ")+" }"), nil
}
