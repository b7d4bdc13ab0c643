package change_test

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/engine"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
)

const (
	plainJim    = "- {type: user, name: jim}\n"
	jimWithHome = "- {type: user, name: jim, create_home: true}\n"
)

// addJim adds an account whose home directory nobody has created.
func (b *bench) addJim(uid int, home string) {
	appendTo(b.Machine, "/etc/passwd", fmt.Sprintf("jim:x:%d:1001::%s:/bin/sh\n", uid, home))
}

// accessTo returns the uid and the mode of a path, or "" if it does not exist.
func (b *bench) accessTo(p string) string {
	s, _ := files.Tree{FS: b.FS}.StatUnchecked(p)
	if !s.Exists {
		return ""
	}
	return fmt.Sprintf("%d %o", s.UID, s.Mode)
}

// planText returns the ids, notes and obstacles of a plan.
func planText(items []drift.Item) (text string) {
	for _, it := range items {
		text += fmt.Sprintln(it.Resource.ID, it.Note, it.Blocked)
	}
	return text
}

func (b *bench) planOf(resources string) string {
	b.t.Helper()
	b.declare(resources)
	report, err := b.open().Check(b.t.Context(), engine.CheckOptions{})
	if err != nil {
		b.t.Fatal(err)
	}
	return planText(report.Items)
}

func TestCreateHomeUsesTheHomeOfTheAccount(t *testing.T) {
	for home, want := range map[string]string{
		"/srv/people/jim": "1002 700", "/srv/jim/": "1002 700", "/srv": "0 755", "/": "0 755",
	} {
		onServer(t, annsRule, func(b *bench) {
			b.addJim(1002, home)
			accounts := b.Content("/etc/passwd")
			b.converge(prunes, jimWithHome)
			if got := b.accessTo(home); got != want || b.accessTo("/home/jim") != "" {
				t.Errorf("%s has %q, and /home/jim %q", home, got, b.accessTo("/home/jim"))
			}
			if b.Content("/etc/passwd") != accounts {
				t.Errorf("%s: the account has changed", home)
			}
		})
	}

	for _, home := range []string{"/nonexistent", "/nonexistent/jim"} {
		onServer(t, annsRule, func(b *bench) {
			b.addJim(100, home)
			text := b.planOf(jimWithHome)
			b.do(apply()).want(drift.ExitError)
			if !strings.Contains(text, "give the user jim another home") || b.accessTo("/nonexistent") != "" {
				t.Errorf("/nonexistent has %q after the plan\n%s", b.accessTo("/nonexistent"), text)
			}
		})
	}
}

func TestTheHomeOfANewAccountComesAndGoes(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const inside = "- {type: file, path: /home/jim/.config/a, content: a, owner: jim, parents: true}\n"
		b.converge(prunes, jimWithHome, inside)
		if got := b.accessTo("/home/jim") + ", " + b.accessTo("/home/jim/.config"); got != "1002 700, 1002 755" {
			t.Fatal(got)
		}
		q := confirmed(change.Undo)
		q.Run = "last"
		b.do(q).want(drift.ExitOK)
		if b.accessTo("/home/jim") != "" {
			t.Fatal("the undo has left the home")
		}

		const spelledOut = "- {type: user, name: jim, home: /home/jim, create_home: true}\n"
		for _, user := range []string{spelledOut, jimWithHome, ""} {
			b.converge(prunes, user)
			b.do(confirmed(change.Cleanup)).want(drift.ExitOK)
			if b.accessTo("/home/jim") != "1002 700" {
				t.Fatalf("the home is gone with %q", user)
			}
		}
	})
}

func TestAnAccountThatACommandCreatesGetsNoSecondHome(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.Commands.Scripts["install"] = func([]string) (host.CommandOutcome, error) {
			b.addJim(1002, "/srv/jim")
			b.FS.AddFile("/srv/installed", "", 0o644)
			return host.CommandOutcome{}, nil
		}
		b.declare("- {type: command, id: 'command:a', run: [install], creates: /srv/installed}\n", jimWithHome)
		b.do(apply()).want(drift.ExitError)
		b.do(apply()).want(drift.ExitOK)
		if b.accessTo("/home/jim") != "" || b.accessTo("/srv/jim") != "1002 700" {
			t.Errorf("/home/jim has %q, and /srv/jim %q", b.accessTo("/home/jim"), b.accessTo("/srv/jim"))
		}
	})
}

func TestThePlanSaysIfANewAccountGetsNoHome(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		for resources, want := range map[string]bool{
			plainJim: true,
			"- {type: user, name: jim, create_home: false}\n":                  true,
			plainJim + "- {type: directory, path: /home/jim, state: absent}\n": true,
			plainJim + "- {type: directory, path: /home/jim, owner: jim}\n":    false,
			"- {type: user, name: jim, home: /srv}\n":                          false,
			"- {type: user, name: jim, system: true}\n":                        false,
			jimWithHome: false,
		} {
			if text := b.planOf(resources); strings.Contains(text, "no home directory") != want {
				t.Errorf("%s\n%s", resources, text)
			}
		}
	})
}

func TestNoAdviceGivesAHomeToRoot(t *testing.T) {
	const (
		createIt = "declare the user jim with create_home: true before this"
		file     = "- {type: file, path: /home/jim/a, content: a}\n"
	)
	key := "- {type: ssh_key, user: jim, name: a, key: " + publicKey("jim") + "}\n"
	for _, c := range []struct {
		uid                   int
		home, resources, want string
	}{
		{resources: plainJim + key, want: createIt},
		{resources: plainJim + file, want: createIt},
		{resources: plainJim + "- {type: directory, path: /home/jim/a}\n", want: createIt},
		{resources: plainJim + "- {type: line, path: /home/jim/a, key: a, line: a, create: '0644'}\n", want: createIt},
		{resources: "- {type: user, name: jim, system: true, home: /home/jim}\n" + file, want: createIt},
		{resources: "- {type: user, name: jim, system: true}\n" + key, want: "give the user another home"},
		{resources: plainJim + key + "- {type: directory, path: /home/jim, owner: jim}\n",
			want: "declare directory:/home/jim before this"},
		{uid: 1002, home: "/home/jim", resources: file, want: createIt},
		{uid: 100, home: "/home/jim", resources: key, want: createIt},
		{uid: 33, home: "/home/jim", resources: file, want: "declare it as a directory"},
	} {
		onServer(t, annsRule, func(b *bench) {
			if c.home != "" {
				b.addJim(c.uid, c.home)
			}
			if text := b.planOf(c.resources); !strings.Contains(text, c.want) {
				t.Errorf("%q is missing for\n%s\n%s", c.want, c.resources, text)
			}
		})
	}
}

func TestATapeKnowsTheHomeOfANewAccount(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.FS.AddFile("/etc/default/useradd", "HOME=/srv/people\n", 0o644)
		b.declare(jimWithHome)
		recorded, tape, err := b.open().Record(b.t.Context(), engine.CheckOptions{})
		if err != nil {
			t.Fatal(err)
		}

		e, err := engine.OpenTape(b.Runner(b.catalog, terminal).Config, tape)
		if err != nil {
			t.Fatal(err)
		}
		replayed, err := e.Check(b.t.Context(), engine.CheckOptions{})
		if err != nil {
			t.Fatal(err)
		}

		text := planText(replayed.Items)
		if text != planText(recorded.Items) || !strings.Contains(text, "directory:/srv/people/jim") {
			t.Errorf("recorded:\n%sreplayed:\n%s", planText(recorded.Items), text)
		}
	})
}
