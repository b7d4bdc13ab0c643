package readers

import (
	"strings"
	"testing"
)

func TestOnlyANewErrorCountsAgainstAChange(t *testing.T) {
	const bad = "/etc/ssh/a.conf: line 2: Bad configuration option: Two"
	for _, c := range []struct{ name, before, after, want string }{
		{"another time and process", `2026/12/29 07:59:59 [emerg] 9#9: unknown directive "x"`, `2026/12/29 08:00:00 [emerg] 12#12: unknown directive "x"`, ""},
		{"another hour", "2026-12-29T07:59:59Z bad", "2026-12-29T08:00:00Z bad", ""},
		{"another temporary file", `cannot use "/tmp/tmp.Ab3dE/pid" at 0xc0a1`, `cannot use "/tmp/tmp.zz9Qx/pid" at 0xc0ff`, ""},
		{"one of two corrected", "/etc/ssh/a.conf: line 1: Bad configuration option: One\n" + bad + "\n2 bad options", strings.Replace(bad, "2", "1", 1) + "\n1 bad options", ""},
		{"a new warning", bad, "nginx: [warn] conflicting server name\n" + bad, ""},
		{"only warnings", "WARNING a", "WARNING b", "WARNING b"},
		{"a second error", bad, "unknown user\r\n" + bad, "unknown user"},
		{"the same error twice", bad, bad + "\n" + bad, bad},
		{"another file", "unexpected end in /etc/n/20-a.conf:2", "unexpected end in /etc/n/10-a.conf:2", "unexpected end in /etc/n/10-a.conf:2"},
		{"another address", "bind() to 10.0.0.1:80", "bind() to 10.0.0.2:80", "bind() to 10.0.0.2:80"},
		{"another IPv6 address", "bind() to [2001:db8::1]:80", "bind() to [2001:db8::2]:80", "bind() to [2001:db8::2]:80"},
		{"another account", "unknown user staff1", "unknown user staff2", "unknown user staff2"},
		{"another value", `invalid port "70000"`, `invalid port "80000"`, `invalid port "80000"`},
	} {
		if got := Failure(c.after, 1).against(Failure(c.before, 1)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestATestThatCannotRunRefusesNothing(t *testing.T) {
	full := Failure(`open() "/srv/a.log" failed (28: No space left on device)`, 1)
	broken, notes := judge([]failure{{&Test{}, full}})
	if len(broken) > 0 || len(notes) != 1 || !strings.Contains(notes[0].Text, couldNotRun) {
		t.Errorf("got the refusals %v and the notes %v", broken, notes)
	}
}

func TestWhichErrorsOfAValidatorAreAboutOtherFiles(t *testing.T) {
	for _, c := range []struct {
		command, output string
		want            bool
	}{
		{"visudo -c", "/etc/sudoers.d/other: bad permissions, should be mode 0440", true},
		{"nginx -t", `cannot load certificate "/srv/a.pem": no such file`, true},
		{"visudo -c", "/etc/sudoers.d/other: bad permissions\n/etc/changed:1:5: syntax error", false},
		{"grep good /etc/chagned", "grep: /etc/chagned: No such file or directory", false},
		{"grep -q good /etc/changed", "exit status 1", false},
		{"verify", "admin is a system account, and/or locked", false},
	} {
		if got := blamesOtherFiles(c.output, []string{c.command}, map[string]bool{"/etc/changed": true}); got != c.want {
			t.Errorf("%q: got %t", c.output, got)
		}
	}
}

func FuzzNoOutputIsNewToItself(f *testing.F) {
	f.Add("nginx: [emerg] 1#1: unknown directive in /etc/a:3\n[warn] b")
	f.Fuzz(func(t *testing.T, output string) {
		if added := newErrors(output, output); len(added) > 0 {
			t.Errorf("%q are new", added)
		}
	})
}
