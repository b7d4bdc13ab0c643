package crontab

import (
	"strings"
	"testing"
)

func TestLines(t *testing.T) {
	for _, c := range []struct {
		format Format
		want   Line
	}{
		{System, Line{Text: " # 1 * * * * root a"}},
		{System, Line{Text: "\t\r"}},
		{System, Line{Kind: Variable, Text: ` MAILTO = "a b" `, Name: "MAILTO", Value: `"a b"`}},
		{System, Line{Kind: Job, Text: " 17 *\t* * *\troot  A=1 b ", Schedule: "17 *\t* * *", User: "root", Command: "A=1 b "}},
		{System, Line{Kind: Job, Text: "@reboot ann a", Schedule: "@reboot", User: "ann", Command: "a"}},
		{User, Line{Kind: Job, Text: "*/5 * * * mon a b", Schedule: "*/5 * * * mon", Command: "a b"}},
		{System, Line{Kind: Malformed, Text: "* * * * * /bin/a"}},
		{User, Line{Kind: Malformed, Text: "* * * * * "}},
		{User, Line{Kind: Malformed, Text: "run it on every day please"}},
	} {
		table, err := Parse(c.want.Text+"\n", c.format)
		if len(table) != 1 || table[0] != c.want || (err != nil) != (c.want.Kind == Malformed) {
			t.Errorf("%q: got %#v, %v", c.want.Text, table, err)
		}
	}
}

func TestShellCommand(t *testing.T) {
	for _, c := range []struct {
		written, command string
		hasInput         bool
	}{{`date +\%F`, "date +%F", false}, {`mail root%text`, "mail root", true}, {`a \\%b`, `a \`, true}, {`find -exec a \;`, `find -exec a \;`, false}} {
		command, hasInput := Line{Command: c.written}.ShellCommand()
		if command != c.command || hasInput != c.hasInput {
			t.Errorf("%s: got %s, %v", c.written, command, hasInput)
		}
	}
}

func TestFormatOf(t *testing.T) {
	for file, want := range map[string]Format{"/etc/crontab": System, "/etc/cron.d/a": System, "/var/spool/cron/crontabs/ann": User} {
		if got, isTable := FormatOf(file); got != want || !isTable {
			t.Errorf("%s: got %v, %v", file, got, isTable)
		}
	}
	if _, isTable := FormatOf("/etc/cron.daily/a"); isTable {
		t.Error("a script is taken for a table")
	}
}

// A table keeps all of its text, a job survives being rewritten, and so does any command that is escaped.
func FuzzParse(f *testing.F) {
	f.Add("# a\nA = b\n 1 2\t3 4 5  root c\\%d%e\n@daily\n", true)
	f.Fuzz(func(t *testing.T, text string, ofUser bool) {
		format := System
		if ofUser {
			format = User
		}
		table, _ := Parse(text+"\n", format)
		var whole strings.Builder
		for _, line := range table {
			whole.WriteString(line.Text + "\n")
			again := ParseLine(line.String(), format)
			again.Text = line.Text
			if again != line {
				t.Errorf("%#v became %#v", line, again)
			}
		}
		if whole.String() != text+"\n" {
			t.Errorf("the lines are %q", whole.String())
		}
		if command, hasInput := (Line{Command: Escape(text)}).ShellCommand(); command != text || hasInput {
			t.Errorf("the command became %q", command)
		}
	})
}
