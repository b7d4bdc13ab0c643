package claims

import (
	"path"
	"regexp"
	"slices"
	"testing"
)

// A second reader of unit files needs a parser, a pattern for drop-ins, or the search path.
func TestUnitFilesHaveOneReader(t *testing.T) {
	type literal struct{ file, text string }
	var all []literal
	literals(t, func(file, text string) { all = append(all, literal{file, text}) }, productDirectories...)

	for _, c := range []struct {
		literal string
		// allowed has the packages that may have such a literal. It may only shrink.
		allowed []string
	}{
		{`go-systemd/v\d+/unit$|SYSTEMCTL_INSTALL_CLIENT_SIDE`, []string{"internal/format/unitfile"}},
		{`^\.d/(\[\^\.\])?\*\.conf$`, []string{
			"engine/host/hosttest",      // it models systemd, independently of the code that it tests
			"app/change/loginpath",      // the drop-ins of networkd
			"internal/effect/overrides", // those of fail2ban
			"engine/host/systemd",       // it names drop-ins that nobody has declared, without reading them
			"internal/backend/nftables", // so does this
		}},
		{`^/usr/local/lib/systemd/system/?$|^/etc/systemd/system\.attached$`, []string{"internal/format/unitfile",
			"app/agent"}}, // it watches the directories that people edit
	} {
		source := regexp.MustCompile(c.literal)
		used := map[string]bool{}
		for _, l := range all {
			if !source.MatchString(l.text) {
				continue
			}
			used[path.Dir(l.file)] = true
			if !slices.Contains(c.allowed, path.Dir(l.file)) {
				t.Errorf("%s has %q: use internal/format/unitfile", l.file, l.text)
			}
		}
		for _, dir := range c.allowed {
			if !used[dir] {
				t.Errorf("%s does not match %s: remove it from the list", dir, c.literal)
			}
		}
	}
}
