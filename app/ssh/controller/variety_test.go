package controller_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/app/change/changetest"
)

// This file draws what sets the hosts of a simulated fleet apart.

// sideRoles are the roles that a host may have beside site. Each has one file.
var sideRoles = []string{"backup", "db", "worker"}

// marks are what a declared content may end with, so that it differs between hosts.
var marks = []string{"", "\n# ${host:name}\n", "\n# ${value:size}\n"}

// variety describes how the hosts of a fleet differ. The zero value leaves them alike.
type variety struct {
	// marks has the end of the files of each role.
	marks map[string]string
	hosts map[string]traits
}

// traits are the differences of one host.
type traits struct {
	roles []string
	// size is the value that the host has for each of its roles.
	size int
	// age ends the contents that the host has at first.
	age string
}

// drawVariety returns hosts that all have the role site, and some of sideRoles.
func drawVariety(random *rand.Rand, names ...string) variety {
	v := variety{marks: map[string]string{}, hosts: map[string]traits{}}
	for _, role := range append([]string{"site"}, sideRoles...) {
		v.marks[role] = marks[random.IntN(len(marks))]
	}

	for _, name := range names {
		drawn := traits{roles: []string{"site"}, size: random.IntN(2)}
		for _, role := range sideRoles {
			if random.IntN(3) == 0 {
				drawn.roles = append(drawn.roles, role)
			}
		}
		if random.IntN(2) == 0 {
			drawn.age = "\n# edited on " + name + "\n"
		}
		v.hosts[name] = drawn
	}
	return v
}

// vary gives the hosts of a new fleet their old contents, and its later catalogs their differences.
func (f *fleet) vary(v variety) {
	f.variety = v
	files := []string{changetest.AppConfig, changetest.AccessConfig, changetest.NetworkConfig, changetest.BootFirewall}
	for _, h := range f.hosts {
		for _, path := range files {
			h.FS.AddFile(path, h.oldContent(), 0o644)
		}
	}
}

// oldContent returns what the host's files have before any change.
func (h *fakeHost) oldContent() string { return changetest.Working + h.fleet.variety.hosts[h.Name].age }

// marked returns a content for a manifest of a role.
func (v variety) marked(role, content string) string { return content + v.marks[role] }

// rendered returns what a marked content becomes on the host.
func (h *fakeHost) rendered(role, content string) string {
	v := h.fleet.variety
	placeholders := strings.NewReplacer("${host:name}", h.Name, "${value:size}", fmt.Sprint(v.hosts[h.Name].size))
	return placeholders.Replace(v.marked(role, content))
}

func sideFile(role string) string { return "/etc/" + role + ".conf" }

// declareVariety adds sideRoles and the value of site to the catalog, if the hosts differ.
func (f *fleet) declareVariety() {
	if f.variety.hosts == nil {
		return
	}

	const values = "values: {size: 0}\n"
	manifest := func(role string) string { return filepath.Join(f.catalog, "host-roles", role+".yaml") }
	site, err := os.ReadFile(manifest("site"))
	f.must(err)
	f.must(os.WriteFile(manifest("site"), append(site, values...), 0o644))

	for _, role := range sideRoles {
		resource := changetest.File(sideFile(role), f.variety.marked(role, role))
		f.must(os.WriteFile(manifest(role), []byte("role: "+role+"\nversion: 1\nresources:\n"+resource+values), 0o644))
	}
}

// rolesAndValues returns those lines of a host's record.
func (v variety) rolesAndValues(name string) string {
	drawn, isDrawn := v.hosts[name]
	if !isDrawn {
		return "roles: [site]\n"
	}

	lines := "roles: [" + strings.Join(drawn.roles, ", ") + "]\nvalues:\n"
	for _, role := range drawn.roles {
		lines += fmt.Sprintf("  %s: {size: %d}\n", role, drawn.size)
	}
	return lines
}
