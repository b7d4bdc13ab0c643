package placeholder

import (
	"encoding/json"
	"errors"
	"net/url"
	"strings"

	"gyrum.ai/internal/util/tool"
)

// The filters that escape a value. Secrets and the values of roles have the same.
const (
	// JSON is for the inside of a JSON string.
	JSON = "json"
	// URL is for any component of a URL.
	URL = "url"
	// SQL is for the inside of a string with backslash escapes: '...' in MariaDB and MySQL, and E'...' in PostgreSQL.
	SQL = "sql"
	// StandardSQL is for the inside of '...' in PostgreSQL and SQLite.
	StandardSQL = "standard_sql"
	// Shell makes one word of a shell script, with its quotes.
	Shell = "shell"
	// Systemd is for a setting in a unit file.
	Systemd = "systemd"
	// SingleQuoted is for the inside of '...' in PHP, Python, Ruby, Perl and JavaScript.
	SingleQuoted = "single_quoted"
	// DoubleQuoted is for the inside of "..." in a shell script or an environment file.
	DoubleQuoted = "double_quoted"
	// Cron is for a command in a table of cron.
	Cron = "cron"
	// Pgpass is for a field in the password file of PostgreSQL's clients.
	Pgpass = "pgpass"
	// Compose is for a value in a Compose file, and ComposeEnv for one in an environment file that Compose reads. Both refuse what
	// would not arrive unchanged.
	Compose    = "compose"
	ComposeEnv = "compose_env"
	// Raw changes nothing. It declares that the file takes the value as it is.
	Raw = "raw"
)

// Filters lists the filters.
var Filters = []string{
	Cron, DoubleQuoted, JSON, Pgpass, Shell, SingleQuoted, SQL, StandardSQL, Systemd, URL, Compose, ComposeEnv, Raw,
}

var errUnitSetting = errors.New("this setting of systemd cannot hold a line break, or a backslash at its end")

// Escape returns a value as a filter writes it at the start of a text. Without a filter it returns the value.
func Escape(value, filter string) string { return escape("", value, filter) }

// EscapeAfter returns a value as a filter writes it after some text.
func EscapeAfter(before, value, filter string) (string, error) {
	err := refusal(before, value, filter)
	if err != nil {
		return "", err
	}
	return escape(before, value, filter), nil
}

// refusal returns why a filter cannot write a value after some text, or nil.
func refusal(before, value, filter string) error {
	endsLine := strings.ContainsAny(value, "\n\r") || strings.HasSuffix(value, `\`)
	switch {
	case filter == Systemd && endsLine && !UnitSettingAt(before).HasWords():
		return errUnitSetting
	case filter == Compose:
		return ScalarAt(before).refusal(value)
	case filter == ComposeEnv:
		return variableRefusal(before, value)
	}
	return nil
}

// Forms returns every text that a filter can make of a value.
func Forms(value string) []string {
	forms := []string{escape("Environment=", value, Systemd), escape("ExecStart=", value, Systemd), escape(`"`, value, Compose), escape("'", value, Compose)}
	for _, filter := range Filters {
		forms = append(forms, Escape(value, filter))
	}
	return forms
}

func escape(before, value, filter string) string {
	switch filter {
	case "":
		return value
	case JSON:
		var quoted strings.Builder
		enc := json.NewEncoder(&quoted)
		enc.SetEscapeHTML(false)
		_ = enc.Encode(value) // a string cannot fail
		return strings.TrimSuffix(quoted.String()[1:], "\"\n")
	case URL:
		return strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
	}
	for _, r := range Replacements(before, filter) {
		value = strings.ReplaceAll(value, r.Old, r.New)
	}
	if filter == Shell {
		return "'" + value + "'"
	}
	return value
}

// Replacement is one step of a filter.
type Replacement struct{ Old, New string }

// Replacements returns the steps of a filter after some text, in their order. JSON and URL have none.
func Replacements(before, filter string) []Replacement {
	switch filter {
	case SQL:
		return []Replacement{{`\`, `\\`}, {`'`, `''`}, {`"`, `\"`}, {"\n", `\n`}, {"\r", `\r`}, {"\x00", `\0`}}
	case StandardSQL:
		return []Replacement{{`'`, `''`}}
	case SingleQuoted:
		return []Replacement{{`\`, `\\`}, {`'`, `\'`}}
	case DoubleQuoted:
		return []Replacement{{`\`, `\\`}, {`"`, `\"`}, {`$`, `\$`}, {"`", "\\`"}}
	case Pgpass:
		return []Replacement{{`\`, `\\`}, {`:`, `\:`}}
	case Cron:
		return []Replacement{{`%`, `\%`}}
	case Shell:
		return []Replacement{{`'`, tool.InSingleQuotes(`'`)}}
	case Systemd:
		return UnitSettingAt(before).replacements()
	case Compose:
		return ScalarAt(before).replacements()
	}
	return nil
}

// UnitSetting is the beginning of a setting in a unit file (systemd.syntax(7)).
type UnitSetting struct {
	// Key is empty outside a setting.
	Key string
	// Value is the text after the equals sign so far.
	Value string
}

// maxUnitSetting is how far UnitSettingAt looks back. It keeps a text with many placeholders linear.
const maxUnitSetting = 16 << 10

// UnitSettingAt returns the setting in which a text ends.
func UnitSettingAt(text string) UnitSetting {
	text = strings.ReplaceAll(text[max(0, len(text)-maxUnitSetting):], "\\\n", " ")
	line := strings.TrimLeft(text[strings.LastIndexByte(text, '\n')+1:], " \t")
	key, value, found := strings.Cut(line, "=")
	if !found || line[0] == '#' || line[0] == ';' {
		return UnitSetting{}
	}
	return UnitSetting{Key: strings.TrimSpace(key), Value: value}
}

// IsCommand reports whether systemd expands variables in the setting.
func (s UnitSetting) IsCommand() bool {
	return strings.HasPrefix(s.Key, "Exec") && s.Key != "ExecPaths" && s.Key != "ExecSearchPath"
}

// HasWords reports whether systemd splits the setting into words with quotes and C escapes.
func (s UnitSetting) HasWords() bool {
	return s.IsCommand() || s.Key == "Environment" || s.Key == "DefaultEnvironment"
}

// replacements returns escapes that mean the same inside and outside of quotes.
func (s UnitSetting) replacements() []Replacement {
	steps := []Replacement{{"%", "%%"}}
	if s.HasWords() {
		steps = append(steps, []Replacement{{`\`, `\\`}, {`"`, `\"`}, {`'`, `\'`}, {" ", `\s`}, {"\t", `\t`}, {"\n", `\n`}, {"\r", `\r`}}...)
	}
	if s.IsCommand() {
		steps = append(steps, []Replacement{{"$", "$$"}, {";", `\x3b`}}...)
	}
	return steps
}
