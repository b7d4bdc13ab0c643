package sshdconfig

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Position is a line of a file, counted from 1. The zero value is sshd's command line.
type Position struct {
	File string
	Line int
}

// String describes the position for people.
func (p Position) String() string {
	if p.File == "" {
		return "its command line"
	}
	return p.File + ":" + strconv.Itoa(p.Line)
}

// Directive is a keyword with its arguments.
type Directive struct {
	Position
	// Keyword is in lower case, and aliases are resolved.
	Keyword string
	Args    []string
	// Match is the Match line that restricts the directive to some connections, or the zero value.
	Match Position

	inMatch  bool
	criteria string
}

// Directives has the directives for all users, in the order in which sshd reads them.
type Directives struct {
	All []Directive
	// Files are the files that sshd reads.
	Files []string
	// LastSourceLimitWins is set for a version of sshd that takes the last value of PerSourceMaxStartups, as 9.2 does.
	LastSourceLimitWins bool
}

// LoadAll reads the configuration for all users. After an error, it returns what it has read so far.
func LoadAll(source Source, options string) (*Directives, error) {
	c := &Config{source: source, everyone: &Directives{}}
	return c.everyone, c.load(options)
}

// Skips reports whether there is a configuration, and it neither includes nor names a file.
func (d *Directives) Skips(file string) bool {
	isNamed := slices.ContainsFunc(d.All, func(other Directive) bool { return slices.Contains(other.Args, file) })
	return len(d.Files) > 0 && !slices.Contains(d.Files, file) && !isNamed
}

var aliases = map[string]string{
	"challengeresponseauthentication": "kbdinteractiveauthentication", "skeyauthentication": "kbdinteractiveauthentication",
	"dsaauthentication": "pubkeyauthentication", "pubkeyacceptedkeytypes": "pubkeyacceptedalgorithms",
	"hostbasedacceptedkeytypes": "hostbasedacceptedalgorithms", "keepalive": "tcpkeepalive",
}

// The first value does not win for these keywords: they add up, the last one wins, or sshd ignores them.
var notFirst = strings.Fields(`acceptenv allowgroups allowusers denygroups denyusers hostcertificate hostkey ipqos listenaddress port
	persourcepenalties streamlocalbindmask protocol uselogin useprivilegeseparation rsaauthentication`)

// The last value wins for these keywords.
var lastValue = []string{"maxstartups", "persourcenetblocksize"}

// These keywords list who may log in, or where. All their lines add up.
var admitting = []string{"allowusers", "allowgroups", "listenaddress"}

// Widening returns a directive that admits more than another one, in addition to it. It skips those for which ignore returns true.
func (d *Directives) Widening(own Directive, ignore func(Directive) bool) (Directive, bool) {
	if !slices.Contains(admitting, own.Keyword) {
		return Directive{}, false
	}
	for _, other := range d.All {
		adds := slices.ContainsFunc(other.Args, func(arg string) bool { return !slices.Contains(own.Args, arg) })
		if other.Keyword == own.Keyword && other.criteria == own.criteria && adds && !ignore(other) {
			return other, true
		}
	}
	return Directive{}, false
}

// A Match block does not replace the value of these keywords.
var onlyGlobal = strings.Fields(`addressfamily ciphers compression debianbanner fingerprinthash hostkeyalgorithms kexalgorithms logingracetime
	macs maxstartups permituserenvironment pidfile printlastlog printmotd strictmodes syslogfacility tcpkeepalive usedns usepam versionaddendum`)

func (d *Directives) add(at Position, keyword string, args []string, in scope) {
	d.All = append(d.All, Directive{at, cmp.Or(aliases[keyword], keyword), args, in.match, in.inMatch, in.criteria})
}

// restrict returns the scope after a Match line, whoever connects.
func (in scope) restrict(at Position, args []string) scope {
	in.inMatch = true
	for name, list := range criteria(args) {
		if list != "*" || name == "group" {
			in.match, in.criteria = at, in.criteria+name+"="+list+"\n"
		}
	}
	return in
}

// Overriding returns the directive that sshd uses instead of another one for all of its connections, if that has another value.
func (d *Directives) Overriding(own Directive) (winner Directive, found bool) {
	if slices.Contains(notFirst, own.Keyword) {
		return winner, false
	}
	lastWins := slices.Contains(lastValue, own.Keyword) || own.Keyword == "persourcemaxstartups" && d.LastSourceLimitWins
	for _, other := range d.All {
		switch {
		case other.Keyword != own.Keyword, other.criteria != "" && other.criteria != own.criteria:
		case own.Keyword == "subsystem" && other.Args[0] != own.Args[0]:
		case !found, lastWins, other.inMatch && !winner.inMatch && !slices.Contains(onlyGlobal, own.Keyword):
			winner, found = other, true
		}
	}
	same := sameArgument
	if slices.Contains(times, own.Keyword) {
		same = func(a, b string) bool { return seconds(a) == seconds(b) }
	}
	return winner, found && !slices.EqualFunc(winner.Args, own.Args, same)
}

// HoldsForAll reports whether a directive outside Match blocks has the same effect as another one.
func (d *Directives) HoldsForAll(own Directive) bool {
	return slices.ContainsFunc(d.All, func(other Directive) bool {
		if other.criteria != "" || other.Keyword != own.Keyword ||
			!slices.EqualFunc(other.Args, own.Args, sameArgument) {
			return false
		}
		_, lost := d.Overriding(other)
		return !lost
	})
}

// Rejected reports whether sshd refuses to start because the directive is in a Match block.
func (d Directive) Rejected() bool {
	return d.Match.File != "" && (slices.Contains(onlyGlobal, d.Keyword) || slices.Contains([]string{"hostcertificate", "hostkey", "listenaddress", "port"}, d.Keyword))
}

var times = []string{"clientaliveinterval", "logingracetime", "unusedconnectiontimeout"}

// seconds returns a time such as 1h30m as a number of seconds, and anything else in lower case.
func seconds(arg string) string {
	arg = strings.ToLower(arg)
	total, n := 0, 0
	for _, c := range arg {
		if unit := strings.IndexRune("smhdw", c); unit >= 0 {
			total, n = total+n*[]int{1, 60, 3600, 86400, 604800}[unit], 0
		} else if n = n*10 + int(c-'0'); c < '0' || c > '9' {
			return arg
		}
	}
	return strconv.Itoa(total + n)
}

func sameArgument(a, b string) bool {
	canonical := func(arg string) string {
		if strings.Contains(arg, "/") {
			return arg
		}
		return strings.Replace(strings.ToLower(arg), "without-password", "prohibit-password", 1)
	}
	return canonical(a) == canonical(b)
}
