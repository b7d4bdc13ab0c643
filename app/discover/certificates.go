package discover

import (
	"path/filepath"

	"gyrum.ai/internal/format/certfile"
)

// leaveToCertbot lets the host rewrite a copy of one of certbot's files.
func (f *adoptedFile) leaveToCertbot() {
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
