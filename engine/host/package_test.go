package host_test

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
)

func TestAnotherPackageSatisfiesADeclaredOne(t *testing.T) {
	for name, c := range map[string]struct {
		// other has the fields with which the catalog declares the package b, if it does.
		installed, other string
		want             bool
	}{
		"neither is installed":               {},
		"the other is installed":             {installed: "b", want: true},
		"the package itself is installed":    {installed: "a"},
		"the other is declared":              {other: `"state":"present"`, want: true},
		"the other is about to be removed":   {installed: "b", other: `"state":"absent"`},
		"each names the other":               {other: `"satisfied_by":["a"]`},
		"each names the other, and b exists": {installed: "b", other: `"satisfied_by":["a"]`, want: true},
	} {
		resources := []drift.Resource{declare(`{"type":"package","id":"package:a","name":"a","satisfied_by":["z","b"]}`)}
		if c.other != "" {
			resources = append(resources, declare(fmt.Sprintf(`{"type":"package","id":"package:b","name":"b",%s}`, c.other)))
		}
		s := newStage(t)
		packages := hosttest.NewPackages(s.power, s.fs, nil)
		if c.installed != "" {
			packages.Set(c.installed, "1.0")
		}
		s.r = host.NewReader(host.ReadConfig{FS: s.fs, Packages: packages}, resources)
		reply := s.ask("package", `{"name":"a"}`)
		if strings.Contains(reply, `"satisfied":true`) != c.want || strings.Contains(reply, "error") {
			t.Errorf("%s: %s", name, reply)
		}
	}
}

func TestAFallbackTakesThePlaceOfAPackageThatAptLacks(t *testing.T) {
	for _, c := range []struct{ offered, installed, wanted string }{
		{offered: "new old", wanted: "new"},
		{offered: "new old", installed: "old", wanted: "new old"},
		{offered: "new", wanted: "new"},
		{offered: "old", wanted: "old"},
		{offered: "old", installed: "new", wanted: "new"},
		{installed: "old", wanted: "old"},
		{wanted: "new old"},
	} {
		var offers []hosttest.Package
		for name := range strings.FieldsSeq(c.offered) {
			offers = append(offers, hosttest.Package{Name: name, Version: "1.0"})
		}
		s := newStage(t)
		packages := hosttest.NewPackages(s.power, s.fs, nil)
		packages.Offer(offers...)
		if c.installed != "" {
			packages.Set(c.installed, "1.0")
		}
		s.r = host.NewReader(host.ReadConfig{FS: s.fs, Packages: packages}, []drift.Resource{
			declare(`{"type":"package","id":"package:new","name":"new","version":"present","fallback":"old"}`),
			declare(`{"type":"package","id":"package:old","name":"old","version":"present","satisfied_by":["new"]}`),
		})
		var wanted []string
		for _, name := range []string{"new", "old"} {
			if !strings.Contains(s.ask("package", `{"name":"`+name+`"}`), `"satisfied":true`) {
				wanted = append(wanted, name)
			}
		}
		if got := strings.Join(wanted, " "); got != c.wanted {
			t.Errorf("%+v: the host is to have %q", c, got)
		}
	}
}
