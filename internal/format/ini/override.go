package ini

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/util/lazy"
)

var (
	// additive matches the keys of systemd and MySQL for which each line adds to a list.
	additive = map[*dialect]func() *regexp.Regexp{
		systemd: lazy.Regexp(`^(Exec(Start|Stop|Reload|Condition)\w*|\w*Environment(File)?|After|Before|Wants\w*|Requires\w*|Requisite|BindsTo|PartOf|Upholds|` +
			`Conflicts|On(Failure|Success|Calendar|\w+Sec)|\w+By|Alias|Also|Documentation|(Condition|Assert|Listen|Path|IPAddress)\w+|\w+Paths|` +
			`(Runtime|State|Cache|Logs|Configuration)Directory|AmbientCapabilities|CapabilityBoundingSet|SystemCall(Filter|Architectures)|` +
			`RestrictAddressFamilies|DeviceAllow|SupplementaryGroups|\w+Credential\w*|\w+ExitStatus|(Fallback)?(DNS|NTP)|Domains|CPUAffinity|Sockets|Kill\w+Users)$`),
		mysql: lazy.Regexp(`^(plugin.load.add|replicate.\w+.*(db|table)|binlog.(do|ignore).db|ignore.db.dirs?|performance.schema.instrument|optimizer.switch)$`),
	}
	switches = map[string]string{"on": "1", "yes": "1", "true": "1", "off": "0", "no": "0", "false": "0"}
)

// Layer is an entry in one of several files that a program reads.
type Layer struct{ p *place }

// Layer locates the entry in its own file.
func (e Entry) Layer(text *format.Text) (Layer, error) {
	p, err := e.locate(text)
	return Layer{&p}, err
}

// Dialect returns the name of the file's dialect, or "" if it is unknown.
func (l Layer) Dialect() string { return l.p.file.name }

// Precedes reports whether the file sets another key after the entry's.
func (l Layer) Precedes(key string) bool {
	return slices.ContainsFunc(l.p.file.named[stem(key)], func(i int) bool { return l.p.file.lines[i].number > l.p.last().number })
}

// Verdict is what a later file means for an entry.
type Verdict struct {
	// Line is the number of the line that contradicts the entry, or 0.
	Line int
	// Certain is set if that line replaces the entry's only value.
	Certain bool
	// Final is set if the files between the two do not matter.
	Final bool
}

// Against compares the entry with a file that the program reads later.
func (l Layer) Against(later *format.Text) Verdict {
	a, final := l.p.against(scanned(later, l.p.file.dialect))
	if a.line == nil {
		return Verdict{Final: final}
	}
	// Only some versions of the server read a section such as [mariadb-10.11].
	read := a.section == l.p.Section || !strings.ContainsAny(a.section, "0123456789")
	return Verdict{a.number, read && !l.p.Absent && !l.p.List, true}
}

// Included returns the patterns of the files that a MySQL option file includes.
func Included(text *format.Text) (patterns []string) {
	for _, l := range scanned(text, mysql).lines {
		switch words := strings.Fields(l.content); {
		case len(words) != 2 || !path.IsAbs(words[1]):
		case words[0] == "!includedir":
			patterns = append(patterns, path.Join(words[1], "*.cnf"))
		case words[0] == "!include":
			patterns = append(patterns, words[1])
		}
	}
	return patterns
}

// against returns the line of a later file that contradicts the entry, if there is one. decided is set if the files between do not matter.
func (p *place) against(f *file) (_ assignment, decided bool) {
	adds := f.repeats(p.Key) || additive[f.dialect] != nil && additive[f.dialect]().MatchString(p.Key)
	var found []assignment
	for _, i := range f.named[stem(p.Key)] {
		l := f.lines[i]
		key := p.Key
		if name := strings.TrimSpace(before(l.content, "=:")); (f.dialect == python || f.dialect == unknown) && strings.EqualFold(name, key) {
			key = name
		}
		a := f.relate(l, key)
		if (a.section == p.Section || f.merges(a.section, p.Section)) && !a.scoped && !a.joined && !a.deeper && !(a.bare && f.needsValue) &&
			(a.relation == sameKey || a.relation == switchedKey && f.dialect == mysql && !p.Absent) {
			found = append(found, a)
		}
	}
	for _, a := range slices.Backward(found) {
		switch resets := f.dialect == systemd && a.value == ""; {
		case p.Absent && resets:
			return assignment{}, true
		case p.Absent && p.names(a):
			return a, true
		case p.Absent, adds && !resets, f.dialect == python && strings.Contains(a.value, "%(known/"): // fail2ban's name for the earlier value
		case adds && len(found) > 1 && p.repeatedIn(found), !adds && a.relation == sameKey && p.means(a, len(p.Values)-1):
			return assignment{}, true
		default:
			return a, true
		}
	}
	return assignment{}, false
}

// repeatedIn reports whether some lines have all values of the entry.
func (p *place) repeatedIn(lines []assignment) bool {
	for i := range p.Values {
		if !slices.ContainsFunc(lines, func(a assignment) bool { return p.means(a, i) }) {
			return false
		}
	}
	return true
}

// means reports whether a line has the value at an index, in any spelling. Without values, the key is a switch that is on.
func (p *place) means(a assignment, i int) bool {
	meaning := func(value string) string {
		value = p.file.meaning(p.Key, value)
		return cmp.Or(switches[strings.ToLower(value)], value)
	}
	have, want := meaning(a.value), "1"
	if a.bare {
		have = "1"
	}
	if i >= 0 {
		want = meaning(p.Values[i])
	}
	return have == want
}
