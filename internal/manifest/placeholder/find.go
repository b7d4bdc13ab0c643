package placeholder

import (
	"bytes"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

const marker = "{secret:"

// maxMeant limits the length of what Find takes for a placeholder.
const maxMeant = 256

// meant matches what an author meant as a placeholder, even a malformed one, but not the shell's ${secret:-default} or ${secret:0:4}.
var meant = lazy.Regexp(`(?:^|[^$])(?:\$\$)*\$\{secret: ?([A-Za-z_][\w./-]{0,127})(?: ?\| ?\w{1,16})? ?\}`)

// Find returns the name in the first unescaped placeholder of a text, or "".
func Find(text string) string {
	if !strings.Contains(text, marker) {
		return ""
	}
	if m := meant().FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

// Finder is Find for a text that is written in pieces. It finds nothing after a NUL, because binary files have no placeholders.
type Finder struct {
	// Name is the result so far.
	Name   string
	binary bool
	tail   []byte
}

// Write never fails.
func (f *Finder) Write(p []byte) (int, error) {
	if f.Name != "" || f.binary {
		return len(p), nil
	}
	text, _, binary := bytes.Cut(p, []byte{0})
	f.binary, f.tail = binary, append(f.tail, text...)
	if bytes.Contains(f.tail, []byte(marker)) {
		f.Name = Find(string(f.tail))
	}
	from := max(0, len(f.tail)-maxMeant)
	for from > 0 && from < len(f.tail) && f.tail[from-1] == '$' { // half a run of dollar signs would pair up differently
		from++
	}
	f.tail = f.tail[:copy(f.tail, f.tail[from:])]
	return len(p), nil
}
