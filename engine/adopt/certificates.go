package adopt

import (
	"path/filepath"

	"gyrum.ai/internal/certfile"
)

// issuedBlocks returns the certificates and keys that certbot has, or had before a renewal.
func (m *Machine) issuedBlocks() map[string]bool {
	issued := map[string]bool{}
	names, _ := filepath.Glob(m.host.path("/etc/letsencrypt") + "/*/*/*.pem") // the pattern is valid
	for _, name := range names {
		_, raw, _ := readFile(name) // it fails for a link, whose target is among the names
		for _, block := range certfile.Blocks(raw, "") {
			issued[string(block)] = true
		}
	}
	return issued
}

// leaveToCertbot lets the host rewrite a file if that is a copy of one of issuedBlocks.
func (f *adoptedFile) leaveToCertbot(issued map[string]bool) {
	blocks := certfile.Blocks(f.raw, "")
	if len(blocks) == 0 || !issued[string(blocks[0])] {
		return
	}

	f.resource.Set("once", true)
	f.role.omit(f.path, Data, "it is a copy from /etc/letsencrypt, so the version in its role will expire")
}

// otherHalves returns those of some files that are the key or the certificate of a taken file in
// their directory. A package's script would give another host one that does not match.
func otherHalves(taken, others []*file) (halves []*file) {
	type pair struct{ dir, key string }
	pairOf := func(f *file) pair { return pair{filepath.Dir(f.path), certfile.Pair(f.raw)} }
	isTaken := map[pair]bool{}
	for _, f := range taken {
		isTaken[pairOf(f)] = true
	}

	for _, f := range others {
		own := pairOf(f)
		if own.key != "" && isTaken[own] {
			halves = append(halves, f)
		}
	}
	return halves
}
