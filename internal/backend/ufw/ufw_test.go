package ufw

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
)

func parse(fields string) (*Declared, error) {
	return Parse([]byte(`{"name":"r","action":"allow","direction":"in","proto":"tcp",` + fields + "}"))
}

// declare returns the rules, followed by a policy.
func declare(t *testing.T, rules ...string) (set Set) {
	for i, fields := range append(rules, `"proto":"any","policy":"deny"`) {
		d, err := parse(fmt.Sprintf(`"name":"r%d",%s`, i, fields))
		if err != nil {
			t.Fatal(err)
		}
		set = append(set, d)
	}
	return set
}

func (set Set) editAll(s *Saved) (changes []string) {
	for _, d := range set {
		changes = append(changes, set.Edit(d, s)...)
	}
	return changes
}

func TestInvalidRules(t *testing.T) {
	for _, fields := range []string{
		`"port":"0"`, `"port":"9:8"`, `"port":"65536"`, `"port":"1,2","proto":"any"`, `"from":"10.0.0.256"`, `"from":"::1","to":"10.0.0.1"`,
		`"interface":"a -j b"`, `"policy":"deny","port":1`, `"port":1,"routed":"allow"`, `"previous":"x"`,
	} {
		if _, err := parse(fields); err == nil {
			t.Errorf("%s is accepted", fields)
		}
	}
}

func TestContradictions(t *testing.T) {
	for second, want := range map[string]string{
		`"port":1,"action":"deny","from":"10.0.0.1"`: "declare this one first", `"port":1,"state":"absent"`: "same rule present", `"from":"::1"`: "IPV6=yes",
	} {
		if set := declare(t, `"port":1`, second); !strings.Contains(set.Contradiction(set[1], &Saved{}), want) {
			t.Errorf("%s: want %q", second, want)
		}
	}
}

func TestARestoredRuleCanBeRemoved(t *testing.T) {
	s, set := &Saved{}, declare(t, `"port":1`)
	set.editAll(s)
	cleanup := declare(t, fmt.Sprintf(`"port":2,"state":"absent","previous":%q`, set.Snapshot(set[0], s)))[:1]
	if changes := cleanup.editAll(s); len(changes) != 1 || len(s.Rules[V4]) != 0 {
		t.Errorf("%q left %s", changes, s.Rules[V4])
	}
}

func TestOverlookedPorts(t *testing.T) {
	for rules, want := range map[string]bool{
		`"port":22`: false, `"port":"20:30","action":"limit"`: false, `"port":22,"action":"deny"`: false,
		`"port":80`: true, `"port":22,"proto":"udp"`: true, `"port":22,"direction":"out"`: true, `"port":22,"interface":"lo"`: true,
		`"port":22,"action":"deny","from":"10.0.0.1"`: true, `"port":"1:99","action":"deny";"port":22`: true,
	} {
		s := &Saved{}
		if declare(t, strings.Split(rules, ";")...).editAll(s); s.Overlooks("22") != want {
			t.Errorf("%s: want %v", rules, want)
		}
	}
}

// From any earlier rules, one pass leads to a list that treats every packet as the declared order does.
func TestEditsConvergeOnTheDeclaredOrder(t *testing.T) {
	random := seed.Rand(t)
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	s := &Saved{}
	for range 500 {
		var rules []string
		for range random.IntN(7) {
			rules = append(rules, fmt.Sprintf(`"action":%q,"port":%q`, pick("allow", "deny"), pick("1", "1,2", "2:3", "3")))
		}
		set := declare(t, rules...)
		random.Shuffle(len(set), func(i, j int) { set[i], set[j] = set[j], set[i] })
		set.editAll(s)
		if again := set.editAll(s); again != nil {
			t.Fatalf("%s: a second pass makes the changes %q", rules, again)
		}
		for _, port := range []string{"1", "2", "3"} {
			matches := func(r Rule) bool { some, _ := sharedPorts(r.Port, port); return some }
			got := slices.IndexFunc(s.Rules[V4], matches)
			want := slices.IndexFunc(set, func(d *Declared) bool { return d.Policy == "" && matches(*d.Rules[V4]) })
			if (got < 0) != (want < 0) || got >= 0 && s.Rules[V4][got].Action != set[want].Action {
				t.Fatalf("%s: port %s in %s", rules, port, s.Rules[V4])
			}
		}
	}
}

func TestBansStayInFront(t *testing.T) {
	set := declare(t, `"port":22`, `"port":80,"from":"192.0.2.1"`)
	keep := true
	set.Policy().KeepBans = &keep
	s := &Saved{}
	for _, tuple := range []string{"deny tcp 80 0.0.0.0/0 any 0.0.0.0/0 in", "reject any any 0.0.0.0/0 any 192.0.2.1 in", "allow any any 0.0.0.0/0 any 192.0.2.2 in",
		fmt.Sprintf("deny any any 0.0.0.0/0 any 192.0.2.3 in comment=%x", tag+"former")} {
		s.Rules[V4] = append(s.Rules[V4], parseRule(tupleMark+tuple+"\n"))
	}
	set.editAll(s)
	const want = "[reject in from 192.0.2.1 allow in port 22 proto tcp allow in from 192.0.2.1 port 80 proto tcp]"
	if again, got := set.editAll(s), fmt.Sprint(s.Rules[V4]); got != want || again != nil {
		t.Errorf("%s, and then %q", got, again)
	}
}

func TestPublishedPorts(t *testing.T) {
	const nat = "*nat\n-A DOCKER ! -i docker0 -p tcp -m tcp --dport 8080 -j DNAT --to-destination 172.17.0.2:80\n" +
		"-A DOCKER -d 127.0.0.1/32 -p tcp -m tcp --dport 81 -j DNAT --to-destination 172.17.0.2:81\nCOMMIT\n"
	for target, want := range map[string][]string{"RETURN": {"8080"}, "ufw-user-forward": nil} {
		if got := ParseLive(nat+"*filter\n-A DOCKER-USER -j "+target+"\nCOMMIT\n").Bypassing(nil, V4, "deny"); !slices.Equal(got, want) {
			t.Errorf("with %s: %q", target, got)
		}
	}
	const all, vpn = "0.0.0.0/0", "10.8.0.0/24"
	for _, c := range []struct {
		address, tuple, policy string
		bypasses               bool
	}{
		{"", "allow tcp 8080 " + all + " any " + all + " in", "deny", false},
		{"", "limit any 8000:9000 " + all + " any " + all + " in", "deny", false},
		{"", "allow tcp 8080 " + all + " any " + all + " in_eth0", "deny", false},
		{"", "allow udp 8080 " + all + " any " + all + " in", "deny", true},
		{"", "allow tcp 8080 " + all + " any " + vpn + " in", "deny", true},
		{"", "allow any any " + all + " any " + all + " in_wg0", "deny", true},
		{"-d 10.8.0.1/32 ", "allow any any " + all + " any " + all + " in_wg0", "deny", false},
		{"-d 10.8.0.1/32 ", "allow tcp 22 " + all + " any " + all + " in", "deny", true},
		{"", "allow tcp 22 " + all + " any " + all + " in", "allow", false},
		{"", "deny tcp 8080 " + all + " any " + all + " in", "allow", true},
	} {
		live := ParseLive("*nat\n-A DOCKER " + c.address + "! -i docker0 -p tcp -m tcp --dport 8080 -j DNAT --to-destination 172.17.0.2:80\nCOMMIT\n")
		if got := live.Bypassing([]Rule{parseRule(tupleMark + c.tuple)}, V4, c.policy); (got != nil) != c.bypasses {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func FuzzRulesFile(f *testing.F) {
	f.Add("*filter\n:INPUT DROP\n" + rulesBegin + tupleMark + "allow tcp 1 ::/0 any ::/0 in\n-A ufw-user-input -j ACCEPT\n\n-A INPUT ! -s ::1 -j DROP\nCOMMIT\n")
	f.Fuzz(func(t *testing.T, text string) {
		ParseLive(text).Teardown()
		if extras := ParseExtras(text); len(ParseExtras(FormatExtras(extras))) != len(extras) {
			t.Errorf("%q do not survive their record", extras)
		}
		var first, second Saved
		if first.ReadRules(V4, text) != nil {
			return
		}
		if err := second.ReadRules(V4, first.RulesText(V4)); err == nil && !slices.Equal(first.Rules[V4], second.Rules[V4]) {
			t.Errorf("%q became %q", first.Rules[V4], second.Rules[V4])
		}
	})
}
