package pin

import (
	"strings"
	"testing"
)

func FuzzChooseRef(f *testing.F) {
	id := strings.Repeat("a", 40)
	f.Add("ref: refs/heads/main\tHEAD\n"+id+"\tHEAD\n", "")
	f.Add(id+"\trefs/tags/v1\n"+id+"\trefs/tags/v1^{}\n", "v1")
	f.Fuzz(func(t *testing.T, listing, ref string) {
		found := chooseRef(listing, ref)
		if found.err == nil && !commitID().MatchString(found.pin) {
			t.Errorf("%q in %q is the commit %q", ref, listing, found.pin)
		}
	})
}
