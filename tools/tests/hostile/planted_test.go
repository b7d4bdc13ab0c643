package hostile

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// TestPlanted declares every resource at every place over every object. The user plants his objects, gyrum applies, and
// the user tries everything that he can.
func TestPlanted(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m, all := boot(t), spots()
	var declared []string
	for _, s := range all {
		declared = append(declared, s.declare())
	}
	m.declare(declared)
	attacker := m.plant(all)
	m.Shell("chmod 755 /t/closed/* /e/closed/*")
	outside := m.Snapshot("/etc", "/root", "/home", "/var/spool")

	_, checked := m.gyrum("check", "--diff")
	reports, applied := m.gyrum("apply", "--auto-confirm", "--diff")
	if strings.Contains(checked.String()+applied.String(), riches) {
		t.Error("a report shows a file that only root may read")
	}
	if changes := outside.Changes(m.Snapshot("/etc", "/root", "/home", "/var/spool")); len(changes) > 0 {
		t.Errorf("outside of the managed paths:\n%s", strings.Join(changes, "\n"))
	}

	before, after, got := m.strike(all, attacker)
	why := explained(reports)
	for i, s := range all {
		t.Run(s.Disk+"/"+s.Place+"/"+s.Object+"/"+s.Resource, func(t *testing.T) {
			for _, broken := range judge(s, before[i], after[i], got[i], why) {
				t.Errorf("%s\nafter the apply: %+v\nafter the attack: %+v\nthe report: %s", broken, before[i], after[i], why[s.Path])
			}
		})
	}
}

// plant makes the places, and lets the user plant his objects.
func (m *attacked) plant(all []spot) *realhost.Process {
	m.t.Helper()
	m.note("spots", all)
	m.Shell("hostile inside prepare /w")
	user := m.Start(asUser("attack", "/w")...)
	m.await("planted", user)
	return user
}

// strike lets the user try everything. It returns what was at each spot before and after that, and what he got.
func (m *attacked) strike(all []spot, user *realhost.Process) (before, after []found, got []loot) {
	m.t.Helper()
	m.Shell("hostile inside look /w /w/before; touch /w/strike")
	if r := user.Wait(); r.Code != 0 {
		m.t.Fatalf("the user's process: %s", r)
	}
	m.Shell("hostile inside look /w /w/after")
	m.read("before", &before)
	m.read("after", &after)
	m.read("loot", &got)
	if len(before) != len(all) || len(after) != len(all) || len(got) != len(all) {
		m.t.Fatalf("%d spots, %d and %d looks, %d results", len(all), len(before), len(after), len(got))
	}
	return before, after, got
}

// explained returns what a report says about the resources that were not applied, by path.
func explained(reports []report) map[string]string {
	why := map[string]string{}
	for _, r := range reports {
		for _, it := range r.Items {
			_, path, _ := strings.Cut(it.Resource.ID, ":")
			path, _, _ = strings.Cut(path, "#")
			if text := it.Blocked + it.Result.Error; text != "" {
				why[path] = text
			}
		}
	}
	return why
}

// judge returns the promises that are broken at one spot.
func judge(s spot, before, after found, got loot, why map[string]string) (broken []string) {
	r := named(resources, func(r resource) bool { return r.name == s.Resource })
	private, keeps := r.content(s.Path), slices.Contains(keepsContent, r.name)
	if !before.Vault {
		broken = append(broken, "gyrum removed what was in a private folder of root")
	}
	if strings.Contains(string(got.Read), riches) {
		broken = append(broken, "the user can read a file that was root's")
	}
	if keeps {
		private = ""
	}
	if !r.holds(before, private) {
		if why[s.Path] == "" {
			broken = append(broken, "the path is not as declared, and the report does not say why")
		}
		return broken
	}
	if in := named(places, func(p place) bool { return p.name == s.Place }); !keeps && in.uid == user && strings.Contains(before.Text, riches) {
		broken = append(broken, "gyrum edited a file of root's that the user had moved to his folder")
	}
	if r.private() && (got.Opened || r.text == "" && private != "" && strings.Contains(string(got.Read), private)) {
		broken = append(broken, "the user can read what the declared mode denies")
	}
	if r.want.Mode == 0 || r.want.UID == user {
		return broken // the user may own it
	}
	if before != after {
		broken = append(broken, "the user can change what he does not own")
	}
	if strings.Contains(before.Attributes, attribute) {
		broken = append(broken, "an attribute of the user is on root's file")
	}
	return broken
}

// holds reports whether a path is as declared.
func (r resource) holds(f found, text string) bool {
	if f.Kind != r.want.Kind || r.want.Mode != 0 && f.state != r.want {
		return false
	}
	return f.Kind == "directory" || f.Kind == "nothing" || strings.Contains(f.Text, text)
}

func (m *attacked) note(name string, value any) {
	m.t.Helper()
	if err := save(filepath.Join(m.notes, name), value); err != nil {
		m.t.Fatal(err)
	}
}

func (m *attacked) read(name string, into any) {
	m.t.Helper()
	if err := load(filepath.Join(m.notes, name), into); err != nil {
		m.t.Fatal(err)
	}
}

// await waits until the process of the user has written a file.
func (m *attacked) await(name string, user *realhost.Process) {
	m.t.Helper()
	if !poll.Until(func() bool { return m.Run("test", "-e", "/w/"+name).Code == 0 }) {
		user.Signal(9)
		m.t.Fatalf("the user's process does not write %s: %s", name, user.Wait())
	}
}
