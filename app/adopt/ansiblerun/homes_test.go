package ansiblerun

import (
	"slices"
	"testing"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/system/inventory"
)

// playbookWithHome creates a user, runs a command as that user, creates a group, and then gives the
// user's home these owners.
func playbookWithHome(uid, gid uint32) *recording {
	const home, profile = "/home/app", "/home/app/.profile"
	created := hostscan.Entry{Kind: hostscan.Directory, Mode: "0755", UID: 1000, GID: 1000}
	final := hostscan.Entry{Kind: hostscan.Directory, Mode: "0750", UID: uid, GID: gid}
	copied := hostscan.Entry{Kind: hostscan.Regular, Mode: "0644", UID: 1000, GID: 1000, Digest: "a"}

	return &recording{
		Steps: []*step{
			{task: task{Module: "user", Args: map[string]any{"name": "app"}}, Named: []string{home},
				Files: map[string]hostscan.Entry{home: created, profile: copied},
				Changes: inventory.Changes{
					Users: map[string]inventory.User{"app": {}}, Groups: map[string]inventory.Group{"app": {}}}},
			{task: task{Module: "command", Args: map[string]any{"cmd": "setup", "creates": home + "/done"}},
				Files: map[string]hostscan.Entry{home + "/done": copied}},
			{task: task{Module: "group", Args: map[string]any{"name": "web"}},
				Changes: inventory.Changes{Groups: map[string]inventory.Group{"web": {}}}},
			{task: task{Module: "file"}, Named: []string{home}, Files: map[string]hostscan.Entry{home: final}},
		},
		Contents: map[string][]byte{profile: []byte("a")},
		State: hostscan.State{
			Files: map[string]hostscan.Entry{home: final, profile: copied, home + "/done": copied,
				"/etc/skel/.profile": aFile},
			Facts: inventory.Facts{
				Users: map[string]inventory.User{"root": {Name: "root"},
					"app": {Name: "app", UID: 1000, Group: "app", Home: home, Shell: "/bin/sh"}},
				Groups: map[string]inventory.Group{"root": {Name: "root"},
					"app": {Name: "app", GID: 1000}, "web": {Name: "web", GID: 1001}},
			},
		},
	}
}

func TestAHomeExistsBeforeItIsFilled(t *testing.T) {
	for _, c := range []struct {
		name     string
		uid, gid uint32
		want     []string
	}{
		{"another mode", 1000, 1000, []string{"user", "directory", "skeleton", "command", "group"}},
		{"a later group", 1000, 1001, []string{"user", "command", "group", "directory", "skeleton"}},
		{"root as the owner", 0, 0, []string{"user", "directory", "file", "command", "group"}},
	} {
		role := mustDerive(t, playbookWithHome(c.uid, c.gid)).roles[0]

		var got []string
		for _, r := range role.Resources {
			if r.Text("creates") == "/home/app/.profile" {
				got = append(got, "skeleton")
			} else {
				got = append(got, r.Type)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q:\n%s", c.name, got, c.want, role.YAML())
		}
	}
}
