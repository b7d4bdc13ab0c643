package nftables

import "testing"

func TestOnlyAnUndefinedVariableGetsThePortsOfSSHD(t *testing.T) {
	const own = "define sshd_ports = 22\ntcp dport $sshd_ports accept"
	for rules, want := range map[string]string{
		"tcp dport $sshd_ports accept":  "tcp dport { 22, 2222 } accept",
		"tcp dport $sshd_ports2 accept": "tcp dport $sshd_ports2 accept",
		"# $sshd_ports":                 "# $sshd_ports",
		own:                             own,
	} {
		got, err := WithSSHPorts(rules, func() ([]string, error) { return []string{"22", "2222"}, nil })
		if got != want || err != nil {
			t.Errorf("%q: got %q, %v", rules, got, err)
		}
	}
}
