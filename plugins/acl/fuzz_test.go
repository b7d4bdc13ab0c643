package acl

import "testing"

func FuzzParseOutput(f *testing.F) {
	f.Add("user:ann:r-x\ndefault:mask::rwx\n", "user:1000:r-x\ndefault:mask::rwx\n", "user:1000:rx")
	f.Fuzz(func(t *testing.T, names, numbers, declared string) {
		access, defaults := parseOutput(names, numbers, list{parseEntry(declared)}, list{parseEntry(declared)})
		for _, e := range append(access, defaults...) {
			if again := parseEntry(e.String()); again != e {
				t.Errorf("%q is read back as %q", e, again)
			}
		}
		access.masked()
	})
}
