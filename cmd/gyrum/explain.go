package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/explain"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/util/lazy"
)

func newExplainCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "explain [TOPIC]",
		Short: "Describe a term, type, field, rule, reason code, item or host",
		Long: `explain describes the terms used in manifests and reports. TOPIC is one of these:

  TERM                   a term of the manual, such as wave, verdict or new login
  TYPE, TYPE.FIELD       a resource type or one of its fields, such as file.mode
  role, host, catalog    one of the three kinds of file; also with .FIELD
  RULE                   a rule of validate or lint: R1 to R13, unknown-field, …
  CODE, VERB, SEVERITY,  a word in the items of reports: the code of the reason,
  STATUS                 the verb of the action, the severity, or the result
  RUN#ITEM               an item of a recorded run with the meaning of its words; see
                         gyrum show for RUN and ITEM
  TYPE:NAME              a resource of --host: where it is declared, with its defaults
  value HOST ROLE.KEY    a value of a role on a host: which file sets it, and what it
                         replaces; with ROLE alone, all its values
  host NAME              the effective roles of a host and where each comes from, and its
                         resources in apply order

Without a topic, explain lists all topics.`,
		Example: `  gyrum explain systemd_unit.restart_on
  gyrum explain R7
  gyrum explain content-differs
  gyrum explain host web-1
  gyrum explain value web-1 web.port
  gyrum explain 'last#0'
  gyrum explain 'last#file:/etc/motd'`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 3 && args[0] == "value", explain.IsTerm(args):
			case len(args) > 0 && args[0] == "value":
				return usage("%s value needs a host and a value, such as web-1 web.port", cmd.CommandPath())
			case len(args) > 2, len(args) == 2 && args[0] != "host":
				return usage("%s takes one topic, or host and a name", cmd.CommandPath())
			}
			return nil
		},
		ValidArgsFunction: p.completeTopics,
		RunE: func(_ *cobra.Command, args []string) error {
			if explain.IsTerm(args) {
				args = []string{strings.Join(args, "-")}
			}
			switch len(args) {
			case 3:
				return p.explainValue(args[1], args[2])
			case 2:
				return p.explainHost(args[1])
			}
			topics, err := p.topics()
			if err != nil {
				return err
			}
			if len(args) == 1 {
				return p.explain(topics, args[0])
			}
			p.explainAll(topics)
			return nil
		},
	}
}

// runIDPattern matches the id of a run, or the beginning of one.
var runIDPattern = lazy.Regexp(`^[0-9][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{5,25}$`)

// explain finds the topic with this name and prints it.
func (p *program) explain(topics []explain.Topic, name string) error {
	typ, _, named := strings.Cut(name, ":")
	named = named && slices.ContainsFunc(topics, func(t explain.Topic) bool { return t.Kind == explain.KindType && t.Name == typ })
	if run, item, ok := strings.Cut(name, "#"); ok && !named { // the ids of line resources contain # too
		return p.explainItem(topics, name, run, item)
	}
	i := slices.IndexFunc(topics, func(t explain.Topic) bool { return t.Name == name })
	if i < 0 {
		i = slices.IndexFunc(topics, func(t explain.Topic) bool { return strings.EqualFold(t.Name, strings.ReplaceAll(name, " ", "-")) })
	}
	if i >= 0 {
		t := topics[i]
		p.print(t, func() { fmt.Fprint(p.out, p.style().Explain(t.Page())) })
		return nil
	}
	if named {
		return p.explainResource(name)
	}
	var names []string
	for _, t := range topics {
		names = append(names, t.Name)
	}
	instead := didYouMean(name, names, "")
	switch {
	case name == "last" || runIDPattern().MatchString(name):
		instead = fmt.Sprintf("; add an item of the run, such as '%s#0'. gyrum show %s lists the items", name, name)
	case instead == "":
		instead = "; gyrum explain lists all topics"
	}
	return usage("there is no topic %q%s", name, instead)
}

// explainAll lists every topic by its kind.
func (p *program) explainAll(all []explain.Topic) {
	if p.flags.format.value == formatJSON {
		out := []map[string]string{}
		for _, t := range all {
			out = append(out, map[string]string{"topic": t.Kind, "name": t.Name, "title": t.Summary()})
		}
		p.json(out)
		return
	}
	page := text.Page{Title: "topics of gyrum explain"}
	for _, k := range []struct{ kind, title string }{
		{explain.KindType, "resource types"}, {explain.KindRecord, "files of a catalog"}, {explain.KindRule, "rules"},
		{explain.KindReason, "codes of reasons"}, {explain.KindVerb, "verbs of actions"},
		{explain.KindSeverity, "severities of items"}, {explain.KindStatus, "results of items in an apply"},
	} {
		t := text.Table{Title: k.title}
		for _, x := range all {
			if x.Kind == k.kind {
				t.Rows = append(t.Rows, text.Row{Name: x.Name, Text: x.Summary()})
			}
		}
		page.Tables = append(page.Tables, t)
	}
	var terms []string
	for _, t := range all {
		if t.Kind == explain.KindTerm {
			terms = append(terms, t.Name)
		}
	}
	slices.Sort(terms)
	page.Tables = append(page.Tables, text.Table{Title: "and", Rows: []text.Row{
		{Name: "TERM", Text: strings.Join(terms, ", ")},
		{Name: "TYPE.FIELD", Text: "a field of a type or a file, such as file.mode or host.activate"},
		{Name: "TYPE:NAME", Text: "a resource that the host declares"},
		{Name: "RUN#ITEM", Text: "an item of a recorded run; gyrum history lists runs"},
		{Name: "value HOST ROLE.KEY", Text: "where a value of a role comes from"},
		{Name: "host NAME", Text: "a host's effective roles and where each comes from"},
	}})
	fmt.Fprint(p.out, p.style().Explain(page))
}

func (p *program) topics() ([]explain.Topic, error) {
	set, err := p.types()
	if err != nil {
		return nil, err
	}
	defer set.Close()
	return explain.Topics(set), nil
}
