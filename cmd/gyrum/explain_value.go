package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/evaluate"
)

// layers has the text for each layer that sets a value.
var layers = map[string]string{
	catalog.LayerRole:  "the role's default",
	catalog.LayerGroup: "a group",
	catalog.LayerHost:  "the host",
}

// explainValue prints where the values of a host come from: one value, or all below a name.
func (p *program) explainValue(host, name string) error {
	c, err := p.openCatalog()
	if err != nil {
		return err
	}
	defer c.Close()
	role, _, _ := strings.Cut(name, ".")
	host, _ = catalog.ResolveHost(c.Root(), host)
	all, found, err := c.Values(host, role)
	if err != nil {
		if slices.Contains(c.RoleNames(), role) {
			return err
		}
		return fmt.Errorf("%w%s", err, didYouMean(role, c.RoleNames(), ""))
	}
	if errs := p.printFindings(found); errs > 0 {
		return p.mistakes(errs, host)
	}
	var names []string
	for _, v := range all {
		names = append(names, v.Name)
	}
	values := slices.DeleteFunc(all, func(v catalog.Value) bool { return v.Name != name && !strings.HasPrefix(v.Name, name+".") })
	if len(values) == 0 && name != role {
		return fmt.Errorf("the role %s has no value %s%s", role, name, orOneOf(name, names))
	}
	p.print(values, func() {
		page := text.Page{Title: fmt.Sprintf("%s on host %s", name, host)}
		if len(values) == 0 {
			page.Words = []string{"The role takes no values."}
		}
		for _, v := range values {
			page.Tables = append(page.Tables, valueTable(v))
		}
		fmt.Fprint(p.out, p.style().Explain(page))
	})
	return nil
}

func valueTable(v catalog.Value) text.Table {
	t := text.Table{Title: v.Name + " = " + string(v.Value)}
	if v.Value == nil {
		t.Title = v.Name + " has no value"
	} else {
		t.Rows = append(t.Rows, text.Row{Name: "set by", Note: layers[v.Layer], Text: place(v.At)})
	}
	if v.Written != nil {
		t.Rows = append(t.Rows, text.Row{Name: "written as", Note: string(v.Written)})
	}
	for _, r := range v.Replaces {
		t.Rows = append(t.Rows, text.Row{Name: "replaces", Note: string(r.Value), Text: layers[r.Layer] + ", " + place(r.At)})
	}
	if v.Rule != "" {
		t.Rows = append(t.Rows, text.Row{Name: "rule", Note: v.Rule, Text: place(v.RuleAt)})
	}
	return t
}

func place(at evaluate.Place) string { return fmt.Sprintf("%s:%d", at.File, at.Line) }

// completeValues completes a host, and then the values of its roles.
func (p *program) completeValues(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return p.completeHosts(cmd, nil, prefix)
	}
	c, err := p.openCatalog()
	if err != nil || len(args) > 1 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	defer c.Close()
	var out []string
	for _, role := range c.RoleNames() {
		if !c.TakesValues(role) {
			continue
		}
		out = append(out, role)
		if strings.HasPrefix(prefix, role+".") {
			values, _, _ := c.Values(args[0], role)
			for _, v := range values {
				out = append(out, v.Name)
			}
		}
	}
	return out, cobra.ShellCompDirectiveNoFileComp
}
