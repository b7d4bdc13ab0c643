package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/explain"
	"gyrum.ai/engine/catalog"
)

// completeTypes completes the names of resource types.
func (p *program) completeTypes(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var out []string
	for _, t := range catalog.DescribeTypes() {
		out = append(out, t.Name)
	}
	return out, cobra.ShellCompDirectiveNoFileComp
}

// completeHosts completes the names of the catalog's hosts.
func (p *program) completeHosts(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	c, err := catalog.Open(p.flags.catalog)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	defer c.Close()
	return c.HostNames(), cobra.ShellCompDirectiveNoFileComp
}

// completeSelection completes --only and --skip with the host's roles, types and ids.
func (p *program) completeSelection(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	var out []string
	if plan := p.declaredPlan(); plan != nil {
		for _, r := range plan.Roles {
			out = append(out, r.Name)
		}
		for _, r := range plan.Resources {
			out = append(out, r.Type, r.ID)
		}
	}
	slices.Sort(out)
	return slices.Compact(out), cobra.ShellCompDirectiveNoFileComp
}

// declaredPlan returns what the catalog declares for the host. It returns nil if the catalog has mistakes.
func (p *program) declaredPlan() *catalog.HostPlan {
	name, err := p.hostName()
	if err != nil {
		return nil
	}
	c, err := p.openCatalog()
	if err != nil {
		return nil
	}
	defer c.Close()
	plan, _ := c.Host(name)
	return plan
}

// completeTopics completes the arguments of explain: a topic, or a resource of the host. After the word host it completes
// hosts.
func (p *program) completeTopics(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	switch {
	case len(args) == 1 && args[0] == "host":
		return p.completeHosts(cmd, nil, prefix)
	case len(args) > 0 && args[0] == "value":
		return p.completeValues(cmd, args[1:], prefix)
	case len(args) > 0:
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	all, _ := p.topics()
	var out []string
	for _, t := range all {
		if t.Kind != explain.KindField || strings.Contains(prefix, ".") {
			out = append(out, t.Name+"\t"+t.Summary())
		}
	}
	if strings.Contains(prefix, ":") {
		ids, directive := p.completeSelection(cmd, nil, prefix)
		return append(out, ids...), directive
	}
	return out, cobra.ShellCompDirectiveNoFileComp
}

// completeFlag registers the completion of a flag. It panics if cmd has no such flag, which is a mistake in this program.
func completeFlag(cmd *cobra.Command, flag string, f cobra.CompletionFunc) {
	if err := cmd.RegisterFlagCompletionFunc(flag, f); err != nil {
		panic(err)
	}
}
