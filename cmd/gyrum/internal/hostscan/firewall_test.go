package hostscan

import "testing"

func TestTheNameOfAUFWProfileIsNoDifference(t *testing.T) {
	for rule, want := range map[string]string{
		`-A in --dport 22 -m comment --comment "\'dapp_OpenSSH\'" -j ACCEPT`: "-A in --dport 22 -j ACCEPT",
		`-A in -m comment --comment "mine" -j ACCEPT`:                        `-A in -m comment --comment "mine" -j ACCEPT`,
		"tcp dport 22  counter accept":                                       "tcp dport 22 counter accept",
	} {
		if got := withoutNoise(rule); got != want {
			t.Errorf("%s: got %s", rule, got)
		}
	}
}
