package main

import (
	"strings"
	"testing"
)

func TestARepeatKeepsTheUsersFlags(t *testing.T) {
	for given, want := range map[string]string{
		"apply --undo-on lockout --yes --allow-rollback":      "--undo-on lockout",
		"apply --only a --only b --plan file --catalog c":     "--only a --only b",
		"apply --retry-failed --soak 5m --waves 2,50%":        "--retry-failed --soak 5m0s --waves 2 --waves 50%",
		"undo --rollout X --project shop --confirm-plan HASH": "--project shop",
		"patch --security --reboot=false":                     "--reboot=false --security",
	} {
		cmd, args, err := newRootCmd(testProgram()).Find(strings.Fields("ssh " + given))
		if err != nil {
			t.Fatal(err)
		}
		allowSynonyms(cmd.Flags())
		if err := cmd.ParseFlags(args); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(repeatedFlags(cmd), " "); got != want {
			t.Errorf("the repeat of %s has %q, want %q", given, got, want)
		}
	}
}
