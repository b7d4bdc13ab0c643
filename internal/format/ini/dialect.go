package ini

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// dialect is how a family of programs reads a file.
type dialect struct {
	name string
	// comments has the characters that begin a comment after a value, and quotes those that protect them.
	comments, quotes string
	colons           bool // "key: value" assigns
	indents          bool // a line that is indented more than the key above continues its value
	backslashes      bool // a final backslash continues a line
	escapes          bool // a backslash in a value begins an escape sequence
	needsSection     bool // a key before the first header is an error
	needsValue       bool // a key without a value is ignored
	exactHeaders     bool // spaces inside the brackets are part of the name
}

var (
	// unknown assumes whatever one of the others does, so a line that they disagree about is refused or noted.
	unknown = &dialect{comments: "#;", quotes: `"'`, colons: true, indents: true, backslashes: true, exactHeaders: true}
	plain   = &dialect{name: "plain", colons: true, backslashes: true}
	python  = &dialect{name: "python", colons: true, indents: true, needsSection: true, exactHeaders: true}
	php     = &dialect{name: "php", comments: ";", quotes: `"'`, needsValue: true}
	phpFPM  = &dialect{name: "php-fpm", comments: ";", quotes: `"'`, needsValue: true, exactHeaders: true}
	mysql   = &dialect{name: "mysql", comments: "#", quotes: `"'`, escapes: true, needsSection: true, exactHeaders: true}
	systemd = &dialect{name: "systemd", backslashes: true, needsSection: true, needsValue: true, exactHeaders: true}
	git     = &dialect{name: "git", comments: "#;", quotes: `"`, backslashes: true, escapes: true, needsSection: true, exactHeaders: true}
	samba   = &dialect{name: "samba", backslashes: true, needsValue: true}
)

// known has each dialect with the paths and the section names that identify it. The first match counts.
var known = []struct {
	*dialect
	paths, sections func() *regexp.Regexp
}{
	{php, lazy.Regexp(`/(php(-\w+)?|\.user)\.ini$|^(/usr/local)?/etc/php[^/]*/.*\.ini$`), lazy.Regexp(`^PHP$`)},
	{phpFPM, lazy.Regexp(`/php-fpm\.conf$|/(fpm/pool|php-fpm)\.d/[^/]*\.conf$`), nil},
	{mysql, lazy.Regexp(`/\.?my\.cnf$|^/etc/(mysql|my\.cnf\.d)/.*\.cnf$`), lazy.Regexp(`^(mysqld|mysqld_safe|mariadbd|client-server)$`)},
	{systemd, lazy.Regexp(`\.(service|socket|timer)$|/systemd/.*\.(conf|path|mount|automount|swap|slice|target|network|netdev|link)$`), nil},
	{git, lazy.Regexp(`/(\.?gitconfig|\.gitmodules|\.?git/config)$`), nil},
	{samba, lazy.Regexp(`/smb\.conf$|^/etc/samba/.*\.conf$`), nil},
	{python, lazy.Regexp(`^/etc/fail2ban/|/(ansible\.cfg|setup\.cfg|tox\.ini|pip\.conf)$`), nil},
	{plain, lazy.Regexp(`\.(toml|desktop)$|/openssl\.cnf$`), nil},
}

// bySuffix has the strictest dialect that files with a suffix often have.
var bySuffix = map[string]*dialect{".ini": php, ".cnf": mysql}

// dialect returns the dialect that the entry names, or else the one that its path or one of some sections identifies.
func (e Entry) dialect(sections ...string) *dialect {
	for _, k := range known {
		if k.name == e.Dialect || e.Dialect == "" && k.paths().MatchString(e.Path) {
			return k.dialect
		}
	}
	for _, k := range known {
		for _, name := range sections {
			if k.sections != nil && k.sections().MatchString(name) {
				return k.dialect
			}
		}
	}
	if bySuffix[path.Ext(e.Path)] == mysql && slices.ContainsFunc(sections, mysqlGroup().MatchString) {
		return mysql
	}
	return unknown
}

func (d *dialect) isPHP() bool { return d == php || d == phpFPM }

// includes reports whether the keys of a section name other files to read.
func (d *dialect) includes(section string) bool {
	kind := strings.ToLower(before(section, " "))
	return d == git && (kind == "include" || kind == "includeif")
}

// repeats reports whether each line with a key is known to add a value.
func (d *dialect) repeats(key string) bool {
	return (d.isPHP() || d == unknown) && (key == "extension" || key == "zend_extension" || strings.HasSuffix(key, "[]"))
}

var (
	mysqlServer = lazy.Regexp(`(?i)^(client-server|server|galera|(mysqld|mariadbd?)(-[0-9.]+)?)$`)
	mysqlClient = lazy.Regexp(`(?i)^client(-server|-mariadb)?$`)
	// mysqlGroup matches the sections that identify the dialect in a .cnf file.
	mysqlGroup = lazy.Regexp(`^(mysql|mariadb|galera)`)
	// mysqlSwitches has the prefixes that turn an option on or off.
	mysqlSwitches = []string{"skip", "disable", "enable"}
	// phpScope matches a section that limits all later lines of a php.ini to a directory or a host.
	phpScope = lazy.Regexp(`(?i)^(PATH|HOST)`)
)

// merges reports whether a program reads two sections as one.
func (d *dialect) merges(a, b string) bool {
	if d == mysql {
		return mysqlServer().MatchString(a) && mysqlServer().MatchString(b) || mysqlClient().MatchString(a) && mysqlClient().MatchString(b)
	}
	return d == php && !phpScope().MatchString(a) && !phpScope().MatchString(b)
}

// split returns a value without its comment, the parts of that which are not in quotes, and the quote that is open at the end.
// open is the quote that is open at the start, or 0.
func (d *dialect) split(value string, open byte) (text, unquoted string, stillOpen byte) {
	var outside strings.Builder
	for i := 0; i < len(value); i++ {
		switch c := value[i]; {
		case open != 0 && c == '\\' && (open == '"' || !d.isPHP()):
			i++
		case open != 0:
			if c == open {
				open = 0
			}
		case strings.IndexByte(d.quotes, c) >= 0:
			open = c
			outside.WriteByte('"')
		case strings.IndexByte(d.comments, c) >= 0:
			return value[:i], outside.String(), 0
		default:
			outside.WriteByte(c)
		}
	}
	return value, outside.String(), open
}

// meaning returns a value without what programs drop: its comment, its quotes, and the suffix of a PHP extension.
func (d *dialect) meaning(key, value string) string {
	if text, _, _ := d.split(value, 0); d != unknown || strings.HasSuffix(text, " ") || strings.HasSuffix(text, "\t") {
		value = strings.TrimRight(text, blank)
	}
	if n := len(value); n > 1 && value[0] == value[n-1] && strings.Contains(d.quotes, value[:1]) {
		value = value[1 : n-1]
	}
	if d.repeats(key) && strings.HasSuffix(key, "extension") {
		value = strings.TrimSuffix(value[strings.LastIndexByte(value, '/')+1:], ".so")
	}
	return value
}

var (
	variable = lazy.Regexp(`\$\{[^}]*\}`)
	phpKey   = lazy.Regexp(`^[^\[\]=;&|^$~(){}!"\t]+(\[[^\]]*\])?$`)
	// phpSyntax matches what PHP does not take as text outside quotes. A word such as "no" can only be the whole value.
	phpSyntax = lazy.Regexp(`[=|&^~!()]|\$$|\$\{|(?i:(^|[\s"])` + phpWords + `[\s"]|[\s"]` + phpWords + `$)`)
	// phpExpression matches operations on constants and numbers, such as E_ALL & ~E_NOTICE, without their parentheses.
	phpExpression = lazy.Regexp(`^[~! ]*` + phpOperand + `( *[|&^][~! ]*` + phpOperand + `)* *$`)
	// interpolation matches what configparser accepts after a percent sign.
	interpolation = lazy.Regexp(`%%|%\([^)]+\)s`)
)

const (
	phpWords   = `(true|false|on|off|yes|no|none|null)`
	phpOperand = `([A-Z]+_[A-Z0-9_]+|-?[0-9]+)`
)

func isPHPExpression(text string) bool {
	return strings.Count(text, "(") == strings.Count(text, ")") && phpExpression().MatchString(strings.NewReplacer("(", " ", ")", " ").Replace(text))
}

// judge returns an error if the dialect cannot hold the entry as it is declared, or a note if it may read something else.
func (d *dialect) judge(e Entry) (note string, err error) {
	switch {
	case e.Absent:
		return "", nil
	case d.needsSection && e.Section == "":
		err = errors.New("every key needs a section")
	case d.needsValue && len(e.Values) == 0:
		err = errors.New("a key without a value is ignored")
	case d == python && (len(e.Values) > 1 || strings.Contains(e.Key, ":")):
		err = errors.New("a key can neither repeat nor contain a colon")
	case d.isPHP() && !phpKey().MatchString(e.Key), d.comments != "" && d != unknown && strings.ContainsAny(e.Key, d.comments):
		err = errors.New("the key has a character with a special meaning")
	case d == unknown && e.Section != "" && strings.Contains(e.Key, ":"):
		note = "some programs end the key at its colon" + nameDialect
	}
	for _, value := range e.Values {
		if err != nil {
			break
		}
		var doubt string
		doubt, err = d.judgeValue(e.Key, variable().ReplaceAllString(value, "x"))
		note = cmp.Or(note, doubt)
	}
	if err != nil {
		return "", fmt.Errorf("in the INI dialect %s, %w", d.name, err)
	}
	if likely := bySuffix[path.Ext(e.Path)]; d == unknown && likely != nil && note == "" && len(e.Values) > 0 {
		e.Section = cmp.Or(e.Section, "any") // only the key and the values are in question
		if doubt, err := likely.judge(e); doubt != "" || err != nil {
			note = "PHP or MySQL would not read this as it is written; name the program's dialect, such as dialect: plain"
		}
	}
	return note, nil
}

const nameDialect = "; if the program does not, name its dialect, such as dialect: plain"

func (d *dialect) judgeValue(key, value string) (note string, err error) {
	text, unquoted, open := d.split(value, 0)
	commented, spaced := text != value, text != strings.TrimRight(text, blank)
	percent := strings.Contains(interpolation().ReplaceAllString(value, ""), "%")
	unquoted = strings.TrimRight(unquoted, blank)
	switch {
	case d == unknown && commented:
		return "some programs end the value at # or ;" + nameDialect, nil
	case d == unknown && percent:
		return "some programs expand or reject % in the value" + nameDialect, nil
	case d == unknown:
	case d == python && percent:
		return "configparser rejects a single % in the value unless the program turns interpolation off; write %%, or dialect: plain", nil
	case d == python && (strings.Contains(value, " ;") || strings.Contains(value, " #")):
		return "some Python programs, such as fail2ban, end the value at a comment; leave it out, or write dialect: plain", nil
	case commented && !spaced:
		return "", fmt.Errorf(`%c in the value begins a comment; put double quotes into the value, as in '"text"'`, value[len(text)])
	case open != 0 && d != mysql:
		return "", errors.New("the value has a quote that is not closed")
	case d.isPHP() && phpSyntax().MatchString(unquoted) && !isPHPExpression(unquoted):
		return "", errors.New(`the value would be an expression or a syntax error; put double quotes into it, as in '"text"'`)
	case d.isPHP() && strings.EqualFold(unquoted, "none"):
		return `PHP reads none as an empty string; write '"None"' for the word, or "" for nothing`, nil
	case d == mysql && value == "" && stem(key) != fold(key):
		return "", errors.New("an empty value turns this option off; write value: null to turn it on")
	case d == mysql && value == "":
		return `an empty value turns an option off; write value: null to turn it on, or '""' for an empty string`, nil
	case commented:
		return "the program reads the end of the value as a comment; leave that out, or put double quotes into the value", nil
	case d.escapes && strings.Contains(strings.NewReplacer(`\\`, "", `\"`, "").Replace(value), `\`):
		return "the program reads a backslash in the value as an escape; double it if it is meant as text", nil
	}
	return "", nil
}
