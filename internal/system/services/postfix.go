package services

import (
	"path"
	"slices"
	"strings"
)

// Table is a lookup table whose program reads only the compiled form.
type Table struct {
	// Source is the text file, and Compiled the file that Command makes of it.
	Source, Compiled string
	// Command is the program and its arguments.
	Command []string
}

// compiledSuffix returns the suffix of the compiled file for a type of Postfix table, or "" if Postfix reads the source.
func compiledSuffix(kind string) string {
	switch kind {
	case "hash", "btree":
		return ".db"
	case "lmdb", "cdb":
		return "." + kind
	}
	return ""
}

// postfixTables returns the tables that main.cf and master.cf name.
func postfixTables(files Files) []Table {
	const directory = "/etc/postfix"
	parameters := postfixParameters(string(files.Read(directory + "/main.cf")))
	variables := strings.NewReplacer("${config_directory}", directory, "$config_directory", directory,
		"${default_database_type}", "hash", "$default_database_type", "hash")
	var tables []Table
	add := func(name, value string) {
		for _, word := range strings.FieldsFunc(variables.Replace(value), func(r rune) bool { return r == '{' || endsWord(r) }) {
			kind, source, _ := strings.Cut(strings.TrimPrefix(word, "proxy:"), ":")
			isCache := strings.Contains(name, "_cache_") || name == "address_verify_map" // Postfix writes these itself
			if compiledSuffix(kind) == "" || !path.IsAbs(source) || isCache {
				continue
			}
			source = path.Clean(source)
			t := Table{Source: source, Compiled: source + compiledSuffix(kind), Command: []string{"postmap", kind + ":" + source}}
			switch name {
			case "alias_database":
				t.Command = []string{"newaliases"}
			case "alias_maps":
				t.Command[0] = "postalias"
			}
			if !slices.ContainsFunc(tables, func(other Table) bool { return other.Compiled == t.Compiled }) {
				tables = append(tables, t)
			}
		}
	}
	// Other parameters can name the aliases too, but postmap would compile them wrongly.
	for _, first := range []string{"alias_database", "alias_maps"} {
		for _, p := range parameters {
			if p.name == first {
				add(p.name, p.value)
			}
		}
	}
	for _, p := range parameters {
		add(p.name, p.value)
	}
	for _, words := range statements(string(files.Read(directory + "/master.cf"))) {
		add("", strings.Join(words, " "))
	}
	return tables
}

type parameter struct{ name, value string }

// postfixParameters returns the last value of each parameter in a main.cf. An indented line continues the previous one.
func postfixParameters(text string) []parameter {
	all := []parameter{{"alias_database", "hash:/etc/aliases"}} // the default
	for line := range strings.Lines(text) {
		trimmed := strings.TrimSpace(line)
		switch {
		case trimmed == "" || trimmed[0] == '#':
		case line[0] == ' ' || line[0] == '\t':
			all[len(all)-1].value += " " + trimmed
		default:
			name, value, _ := strings.Cut(trimmed, "=")
			name = strings.TrimSpace(name)
			all = slices.DeleteFunc(all, func(p parameter) bool { return p.name == name })
			all = append(all, parameter{name, value})
		}
	}
	return all
}
