package aptsource

import (
	"reflect"
	"slices"
	"testing"
)

func TestStanzas(t *testing.T) {
	got := slices.Collect(Stanzas("\nA: 1\r\n# comment\n\ttwo\nURIs:http://x\n \n\nb:"))
	if want := []map[string]string{{"a": "1\ntwo", "uris": "http://x"}, {"b": ""}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := PackageNames("a (>= 1:2) | b:any,\nc(<< 3)", "", "g++"); !slices.Equal(got, []string{"a", "b", "c", "g++"}) {
		t.Errorf("got %q", got)
	}
}

func FuzzStanzasAreIndependent(f *testing.F) {
	f.Add("A: 1\n 2\n\nB: 3", " x\nC: 4\n")
	f.Fuzz(func(t *testing.T, a, b string) {
		want := slices.AppendSeq(slices.Collect(Stanzas(a)), Stanzas(b))
		if got := slices.Collect(Stanzas(a + "\n\n" + b)); !reflect.DeepEqual(got, want) || slices.Contains(PackageNames(a, b), "") {
			t.Errorf("got %q, want %q; names %q", got, want, PackageNames(a, b))
		}
	})
}
