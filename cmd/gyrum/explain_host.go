package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// hostData has the effective roles and the resources of a host, in the order of apply.
type hostData struct {
	Topic string `json:"topic"`
	Name  string `json:"name"`
	// Valid is true if the host's manifests have no mistakes. Otherwise Resources is empty.
	Valid       bool              `json:"valid"`
	Roles       []roleData        `json:"roles"`
	Deactivated []catalog.RoleOff `json:"deactivated"`
	Resources   []resourceData    `json:"resources"`
}

type roleData struct {
	Name string `json:"name"`
	// From is where the host has the role from: base, defaults, roles or activate.
	From string `json:"from"`
	// Version is 0 if the manifest has no version or cannot be read.
	Version     int64    `json:"version"`
	Description string   `json:"description,omitempty"`
	Requires    []string `json:"requires"`
	// Unordered is true if the role has no place in the order of apply, because of a cycle in requires.
	Unordered bool `json:"unordered,omitempty"`
}

type resourceData struct {
	ID   string `json:"id"`
	Role string `json:"role"`
	File string `json:"file"`
	Line int    `json:"line"`
}

// sources has the text for each value of roleData.From.
var sources = map[string]string{
	"base":     "base role",
	"defaults": "catalog's defaults",
	"roles":    "host's roles",
	"activate": "activated",
}

// explainHost prints the roles and resources of a host. If its manifests have mistakes, it prints the roles and the mistakes,
// and the exit code is 1.
func (p *program) explainHost(name string) error {
	c, err := p.openCatalog()
	if err != nil {
		return err
	}
	defer c.Close()
	name, _ = catalog.ResolveHost(c.Root(), name)
	roles, found := c.Effective(name)
	plan, more := c.Host(name)
	if plan == nil {
		found = more
	}
	errs := p.printFindings(found)
	if roles != nil {
		d := hostData{Topic: "host", Name: name, Valid: plan != nil, Roles: []roleData{},
			Deactivated: append([]catalog.RoleOff{}, c.Deactivated(name)...), Resources: []resourceData{}}
		for _, r := range roles {
			d.Roles = append(d.Roles, roleData{r.Name, r.From, r.Version, r.Description, append([]string{}, r.Requires...), r.Unordered})
		}
		if plan != nil {
			for _, r := range plan.Resources {
				d.Resources = append(d.Resources, resourceData{r.ID, r.Role, r.Pos.File, r.Pos.Line})
			}
		}
		p.print(d, func() { fmt.Fprint(p.out, p.style().Explain(d.page())) })
	}
	if errs > 0 {
		return p.mistakes(errs, name)
	}
	return nil
}

func (d hostData) page() text.Page {
	page := text.Page{Title: "host " + d.Name}
	roles := text.Table{Title: "roles, in apply order"}
	cyclic := text.Table{Title: "roles that have no place in the order, because of a cycle in requires"}
	for _, r := range d.Roles {
		words := []string{fmt.Sprintf("v%d", r.Version)}
		if r.Version == 0 {
			words[0] = "its manifest has an error"
		}
		if len(r.Requires) > 0 {
			words = append(words, "requires "+strings.Join(r.Requires, ", "))
		}
		t := &roles
		if r.Unordered {
			t = &cyclic
		}
		t.Rows = append(t.Rows, text.Row{Name: r.Name, Note: sources[r.From], Text: strings.Join(words, ", ")})
	}
	off := text.Table{Title: "deactivated by the host"}
	for _, r := range d.Deactivated {
		off.Rows = append(off.Rows, text.Row{Name: r.Name, Note: sources[r.From]})
	}
	resources := text.Table{Title: "resources, in apply order"}
	for _, r := range d.Resources {
		resources.Rows = append(resources.Rows, text.Row{Name: r.ID, Note: r.Role, Text: fmt.Sprintf("%s:%d", r.File, r.Line)})
	}
	if len(d.Roles) == 0 {
		page.Words = []string{"The host has no roles."}
	}
	if !d.Valid {
		page.Words = append(page.Words, "The host's manifests have errors, so its resources are not known.")
	}
	page.Tables = []text.Table{roles, cyclic, off, resources}
	return page
}

// explainResource prints the declaration of one resource of the host.
func (p *program) explainResource(id string) error {
	name, err := p.hostName()
	if err != nil {
		return err
	}
	plan, err := p.planOf(name)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(plan.Resources, func(r drift.Resource) bool { return r.ID == id })
	if i < 0 {
		var ids []string
		for _, r := range plan.Resources {
			ids = append(ids, r.ID)
		}
		return fmt.Errorf("the host %s declares no %s%s", name, id, didYouMean(id, ids, ""))
	}
	r := plan.Resources[i]
	at := slices.IndexFunc(plan.Roles, func(u catalog.RoleUse) bool { return u.Name == r.Role })
	from := plan.Roles[at].From
	if p.flags.format.value == formatJSON {
		d := map[string]any{"topic": "resource", "name": id, "host": name, "role": r.Role, "from": from,
			"file": r.Pos.File, "line": r.Pos.Line, "declared": r.Declared}
		if r.Why != "" {
			d["why"] = r.Why
		}
		p.json(d)
		return nil
	}
	page := text.Page{Title: id, Words: []string{fmt.Sprintf("Declared for %s by the role %s (%s), %s.", name, r.Role,
		sources[from], r.Pos)}}
	if r.Why != "" {
		page.Words = append(page.Words, "Every apply runs it: "+r.Why)
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(r.Declared, &fields); err != nil {
		return err
	}
	table := text.Table{Title: "declared, defaults filled in"}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		table.Rows = append(table.Rows, text.Row{Name: name, Text: string(fields[name])})
	}
	page.Tables = []text.Table{table}
	fmt.Fprint(p.out, p.style().Explain(page))
	return nil
}
