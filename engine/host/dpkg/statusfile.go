package dpkg

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/internal/format/aptsource"
)

// readStatus reads the entries from dpkg's status file itself, whose format deb822(5) describes. That takes a fifth of the time that
// dpkg-query needs. ok is false if only dpkg-query knows the present state, because dpkg is at work or was interrupted, and if anything
// in the file is unusual.
func readStatus() (entries []*entry, ok bool) {
	if anyFile(AdminDir(), "updates", "[0-9]*") {
		return nil, false
	}
	raw, err := os.ReadFile(filepath.Join(AdminDir(), "status"))
	if err != nil || !bytes.HasSuffix(raw, []byte("\n")) || bytes.IndexByte(raw, 0) >= 0 { // a power cut can have damaged it
		return nil, false
	}
	seen := map[string]bool{}
	for paragraph := range strings.SplitSeq(strings.TrimRight(string(raw), "\n"), "\n\n") {
		e, ok := parseStatus(paragraph)
		if !ok || seen[e.name+":"+e.arch] {
			return nil, false
		}
		seen[e.name+":"+e.arch] = true
		if e.status != "not-installed" { // dpkg-query leaves them out too
			entries = append(entries, e)
		}
	}
	return entries, !anyFile(AdminDir(), "updates", "[0-9]*")
}

// parseStatus reads one paragraph of the status file.
func parseStatus(paragraph string) (*entry, bool) {
	e := &entry{}
	name := ""
	for line := range strings.SplitSeq(paragraph, "\n") {
		value := line
		if line == "" {
			return nil, false
		}
		if line[0] != ' ' && line[0] != '\t' { // otherwise it continues the last field
			var found bool
			if name, value, found = strings.Cut(line, ":"); !found {
				return nil, false
			}
		}
		value = strings.TrimSpace(value)
		switch name {
		case "Package":
			e.name += value
		case "Architecture":
			e.arch += value
		case "Version":
			e.version += value
		case "Status":
			words := strings.Fields(value)
			if len(words) != 3 {
				return nil, false
			}
			e.want, e.flag, e.status = words[0], words[1], words[2]
		case "Essential", "Protected":
			e.essential = e.essential || value == "yes"
		case "Pre-Depends":
			e.snapStub = e.snapStub || needsSnapd(value)
		case "Provides":
			e.provides = append(e.provides, aptsource.PackageNames(value)...)
		}
	}
	state, known := states[e.status]
	whole := e.arch != "" && e.version != "" && !strings.HasPrefix(e.version, "0:") // dpkg writes no epoch that is zero
	return e, known && e.name != "" && (whole || !state.installed)
}
