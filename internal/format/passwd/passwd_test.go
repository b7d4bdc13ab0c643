package passwd

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUsers(t *testing.T) {
	const text = "# comment\n\n+@staff::::::\nann:x:one:1::/:/bin/sh\nann:x:1000:100:Ann,,,:/home/ann:/bin/bash\nann:x:5:5::/:\n"
	ann := User{Name: "ann", Password: "x", UID: 1000, GID: 100, Comment: "Ann,,,", Home: "/home/ann", Shell: "/bin/bash"}
	users, err := ParseUsers(text)
	if len(users) != 2 || users[0] != ann || err == nil || err.Error() != "line 4: its uid is not a number" {
		t.Errorf("got %+v, %v", users, err)
	}
	if got, _ := FindUser(text, "ann"); got != ann {
		t.Errorf("found %+v", got)
	}
	if got, found := FindUser(text, "an"); found {
		t.Errorf("found %+v", got)
	}
}

func TestGroups(t *testing.T) {
	groups, err := ParseGroups("adm:x:4:ann, bob,\nnone:x:5:\nshort:x:6")
	if want := []Group{{"adm", 4, []string{"ann", "bob"}}, {"none", 5, nil}}; !reflect.DeepEqual(groups, want) || err == nil {
		t.Errorf("got %+v, %v", groups, err)
	}
	shadows, err := ParseGroupShadows("adm:*:root:ann\n")
	if want := []GroupShadow{{"adm", []string{"ann"}}}; !reflect.DeepEqual(shadows, want) || err != nil {
		t.Errorf("got %+v, %v", shadows, err)
	}
}

func TestShadow(t *testing.T) {
	const text = "bob:$y$secret:soon::::::\nann:!$y$hash:0:1:90:7:-1:20000:\nold:*\n"
	ann, err := FindShadow(text, "ann")
	if err != nil || !ann.Locked() || ann.Changed != (Days{0, true}) || ann.Aging.String() != "1:90:7:" || ann.Expires.Date() != "2024-10-04" {
		t.Errorf("got %+v, %v", ann, err)
	}
	expiry := time.Date(2024, 10, 4, 0, 0, 0, 0, time.UTC)
	if !ann.Expired(expiry) || ann.Expired(expiry.Add(-time.Second)) || (Shadow{}).Expired(expiry) {
		t.Error("the account does not expire at the start of its day")
	}
	if _, err := FindShadow(text, "bob"); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("a damaged line: %v", err)
	}
	if all, err := ParseShadows(text); len(all) != 2 || all[1] != (Shadow{Name: "old", Hash: "*"}) || err == nil {
		t.Errorf("got %+v, %v", all, err)
	}
}

// Entries that are written and parsed again are the same, and a search finds what the parser of the whole file finds.
func FuzzFiles(f *testing.F) {
	f.Add("u:x:1:1::/:/bin/sh\ng:x:01:a, b\ns:!:1:-1:3:::5:\n#\n+\n:")
	f.Fuzz(func(t *testing.T, text string) {
		users, _ := ParseUsers(text)
		for _, u := range users {
			again, err := ParseUser(fmt.Sprintf("%s:%s:%d:%d:%s:%s:%s", u.Name, u.Password, u.UID, u.GID, u.Comment, u.Home, u.Shell))
			if err != nil || again != u {
				t.Errorf("%+v became %+v, %v", u, again, err)
			}
			first := users[slices.IndexFunc(users, func(other User) bool { return other.Name == u.Name })]
			if found, _ := FindUser(text, u.Name); found != first {
				t.Errorf("found %+v instead of %+v", found, first)
			}
		}
		groups, _ := ParseGroups(text)
		for _, g := range groups {
			again, err := ParseGroup(fmt.Sprintf("%s:x:%d:%s", g.Name, g.GID, strings.Join(g.Members, ",")))
			if err != nil || !reflect.DeepEqual(again, g) {
				t.Errorf("%+v became %+v, %v", g, again, err)
			}
		}
		shadows, _ := ParseShadows(text)
		for _, s := range shadows {
			again, err := FindShadow(fmt.Sprintf("%s:%s:%s:%s:%s:", s.Name, s.Hash, s.Changed, s.Aging, s.Expires), s.Name)
			if err != nil || again != s {
				t.Errorf("%+v became %+v, %v", s, again, err)
			}
		}
	})
}
