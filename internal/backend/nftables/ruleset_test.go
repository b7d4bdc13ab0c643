package nftables

import (
	"path"
	"slices"
	"testing"
)

const including = `include "/a/*.nft" # include "/no"
table inet t { chain c { log prefix "include "; include "b/c"; }; }
include"./d"`

func TestIncludes(t *testing.T) {
	if got, want := Includes(including, []string{"/etc", "/opt"}), []string{"/a/*.nft", "/etc/b/c", "/opt/b/c", "/d"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzRuleset(f *testing.F) {
	f.Add(including)
	f.Fuzz(func(t *testing.T, text string) {
		for _, pattern := range Includes(text, []string{"/etc"}) {
			if !path.IsAbs(pattern) {
				t.Errorf("%q is relative", pattern)
			}
		}
	})
}
