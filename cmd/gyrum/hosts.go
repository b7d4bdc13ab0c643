package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/util/words"
)

type hostsOptions struct {
	filters   []string
	onlyNames bool
}

// recordLister is controller.Inventory.
type recordLister interface {
	Records(words string) (records []controller.Record, invalid []string, err error)
}

func newHostsCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "hosts [FILTER...]",
		Short: "List the host records with their logins, roles and labels",
		Long: `hosts lists the records of the catalog, and contacts nothing. With -q, it prints
only their names. It takes the filters of gyrum ssh, except for state: and
differs:, which need a check.

Exit codes: 0 listed, 1 a record is left out because the catalog has errors.`,
		Example: `  gyrum hosts
  gyrum hosts role:web label.site=fra
  gyrum hosts -q -- -role:db`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(_ *cobra.Command, args []string) error {
			store, err := p.store()
			if err != nil {
				return err
			}
			defer store.Close()

			inventory := controller.Inventory{Catalog: p.flags.catalog, Host: p.flags.host, Modules: store}
			return runHosts(hostsOptions{filters: args, onlyNames: p.flags.quiet}, inventory, p)
		},
	}
}

func runHosts(o hostsOptions, inventory recordLister, out presenter) error {
	records, invalid, err := inventory.Records(strings.Join(o.filters, " "))
	if err != nil {
		return err
	}

	document := struct {
		Hosts []controller.Record `json:"hosts"`
	}{records}
	out.present(document, func(text.Style) string {
		if o.onlyNames {
			return recordNames(records)
		}
		return recordTable(records)
	})

	if len(invalid) > 0 {
		return fmt.Errorf("%s left out, because the catalog has errors for them: %s; gyrum lint lists the errors",
			words.Count(len(invalid), "record"), someHosts(invalid))
	}
	return nil
}

func recordNames(records []controller.Record) string {
	var b strings.Builder
	for _, r := range records {
		b.WriteString(r.Name + "\n")
	}
	return b.String()
}

func recordTable(records []controller.Record) string {
	list := func(items []string) string { return cmp.Or(strings.Join(items, ","), "-") }
	rows := [][]string{{"HOST", "LOGIN", "ROLES", "LABELS"}}
	for _, r := range records {
		var labels []string
		for _, name := range slices.Sorted(maps.Keys(r.Labels)) {
			labels = append(labels, name+"="+r.Labels[name])
		}
		roles := list(r.Roles)
		if r.HasErrors {
			roles += " (errors; run gyrum lint)"
		}
		rows = append(rows, []string{r.Name, cmp.Or(r.SSH, "(pool)"), roles, list(labels)})
	}
	return text.AlignedRows(rows)
}
