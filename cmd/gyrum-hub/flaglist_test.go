package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// flagList has each command and flag of both programs. The hub's part follows that of gyrum.
const flagList = "../flags.txt"

func TestReferenceListsEveryFlag(t *testing.T) {
	root := newRootCmd()
	var lines strings.Builder
	for _, c := range slices.Concat([]*cobra.Command{root}, root.Commands()) {
		fmt.Fprintln(&lines, c.CommandPath())
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			name := strings.TrimSuffix("--"+f.Name+" -"+f.Shorthand, " -")
			fmt.Fprintf(&lines, "%s %s (%s, default %q)\n", c.CommandPath(), name, f.Value.Type(), f.DefValue)
		})
	}

	list, err := os.ReadFile(flagList)
	if err != nil {
		t.Fatal(err)
	}
	ofGyrum, _, _ := strings.Cut(string(list), "\ngyrum-hub\n")
	want := ofGyrum + "\n" + lines.String()

	if *update {
		if err := os.WriteFile(flagList, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if string(list) != want {
		t.Error("cmd/flags.txt is out of date; run go test ./cmd/gyrum-hub -run Reference -update, and read its diff")
	}
}
