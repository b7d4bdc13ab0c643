package text

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/plugins/acl"
	"gyrum.ai/plugins/alternative"
	aptsource "gyrum.ai/plugins/apt_source"
	"gyrum.ai/plugins/command"
	"gyrum.ai/plugins/compose"
	"gyrum.ai/plugins/corpus"
	cronjob "gyrum.ai/plugins/cron_job"
	"gyrum.ai/plugins/debconf"
	"gyrum.ai/plugins/directory"
	"gyrum.ai/plugins/download"
	"gyrum.ai/plugins/env"
	"gyrum.ai/plugins/file"
	"gyrum.ai/plugins/git"
	"gyrum.ai/plugins/group"
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/hostname"
	kernelmodule "gyrum.ai/plugins/kernel_module"
	"gyrum.ai/plugins/line"
	"gyrum.ai/plugins/locale"
	"gyrum.ai/plugins/membership"
	"gyrum.ai/plugins/mount"
	mysqldatabase "gyrum.ai/plugins/mysql_database"
	mysqluser "gyrum.ai/plugins/mysql_user"
	nftablestable "gyrum.ai/plugins/nftables_table"
	pkg "gyrum.ai/plugins/package"
	postgresdatabase "gyrum.ai/plugins/postgres_database"
	postgresgrant "gyrum.ai/plugins/postgres_grant"
	postgresrole "gyrum.ai/plugins/postgres_role"
	"gyrum.ai/plugins/setting"
	sshkey "gyrum.ai/plugins/ssh_key"
	"gyrum.ai/plugins/swap"
	"gyrum.ai/plugins/symlink"
	"gyrum.ai/plugins/sysctl"
	systemdunit "gyrum.ai/plugins/systemd_unit"
	"gyrum.ai/plugins/timezone"
	ufwrule "gyrum.ai/plugins/ufw_rule"
	"gyrum.ai/plugins/user"
)

var builtInLogic = map[string]corpus.Logic{
	"acl":               {Observe: acl.Observe, Diff: acl.Diff, Apply: acl.Apply},
	"alternative":       {Observe: alternative.Observe, Diff: alternative.Diff, Apply: alternative.Apply},
	"apt_source":        {Observe: aptsource.Observe, Diff: aptsource.Diff, Apply: aptsource.Apply},
	"command":           {Observe: command.Observe, Diff: command.Diff, Apply: command.Apply},
	"compose":           {Observe: compose.Observe, Diff: compose.Diff, Apply: compose.Apply},
	"cron_job":          {Observe: cronjob.Observe, Diff: cronjob.Diff, Apply: cronjob.Apply},
	"debconf":           {Observe: debconf.Observe, Diff: debconf.Diff, Apply: debconf.Apply},
	"directory":         {Observe: directory.Observe, Diff: directory.Diff, Apply: directory.Apply},
	"download":          {Observe: download.Observe, Diff: download.Diff, Apply: download.Apply},
	"env":               {Observe: env.Observe, Diff: env.Diff, Apply: env.Apply},
	"file":              {Observe: file.Observe, Diff: file.Diff, Apply: file.Apply},
	"git":               {Observe: git.Observe, Diff: git.Diff, Apply: git.Apply},
	"group":             {Observe: group.Observe, Diff: group.Diff, Apply: group.Apply},
	"hostname":          {Observe: hostname.Observe, Diff: hostname.Diff, Apply: hostname.Apply},
	"kernel_module":     {Observe: kernelmodule.Observe, Diff: kernelmodule.Diff, Apply: kernelmodule.Apply},
	"line":              {Observe: line.Observe, Diff: line.Diff, Apply: line.Apply},
	"locale":            {Observe: locale.Observe, Diff: locale.Diff, Apply: locale.Apply},
	"membership":        {Observe: membership.Observe, Diff: membership.Diff, Apply: membership.Apply},
	"mount":             {Observe: mount.Observe, Diff: mount.Diff, Apply: mount.Apply},
	"mysql_database":    {Observe: mysqldatabase.Observe, Diff: mysqldatabase.Diff, Apply: mysqldatabase.Apply},
	"mysql_user":        {Observe: mysqluser.Observe, Diff: mysqluser.Diff, Apply: mysqluser.Apply},
	"nftables_table":    {Observe: nftablestable.Observe, Diff: nftablestable.Diff, Apply: nftablestable.Apply},
	"package":           {Observe: pkg.Observe, Diff: pkg.Diff, Apply: pkg.Apply},
	"postgres_database": {Observe: postgresdatabase.Observe, Diff: postgresdatabase.Diff, Apply: postgresdatabase.Apply},
	"postgres_grant":    {Observe: postgresgrant.Observe, Diff: postgresgrant.Diff, Apply: postgresgrant.Apply},
	"postgres_role":     {Observe: postgresrole.Observe, Diff: postgresrole.Diff, Apply: postgresrole.Apply},
	"setting":           {Observe: setting.Observe, Diff: setting.Diff, Apply: setting.Apply},
	"ssh_key":           {Observe: sshkey.Observe, Diff: sshkey.Diff, Apply: sshkey.Apply},
	"swap":              {Observe: swap.Observe, Diff: swap.Diff, Apply: swap.Apply},
	"symlink":           {Observe: symlink.Observe, Diff: symlink.Diff, Apply: symlink.Apply},
	"sysctl":            {Observe: sysctl.Observe, Diff: sysctl.Diff, Apply: sysctl.Apply},
	"systemd_unit":      {Observe: systemdunit.Observe, Diff: systemdunit.Diff, Apply: systemdunit.Apply},
	"timezone":          {Observe: timezone.Observe, Diff: timezone.Diff, Apply: timezone.Apply},
	"ufw_rule":          {Observe: ufwrule.Observe, Diff: ufwrule.Diff, Apply: ufwrule.Apply},
	"user":              {Observe: user.Observe, Diff: user.Diff, Apply: user.Apply},
}

const commandLines = "/usr/bin/client --no-defaults <<< FIRST\n/usr/bin/client --no-defaults <<< SECOND"

// itemOfCase plays a case, and returns its item if it has an action. Like the engine, it adds command lines for the steps of a program.
func itemOfCase(typ string, c corpus.Case) (it drift.Item, acts bool) {
	var d *guest.Decision
	logic := builtInLogic[typ]
	logic.Diff = func(in guest.Input) *guest.Decision {
		d = builtInLogic[typ].Diff(in)
		it.Observed = guest.Encode(in.Observed)
		return d
	}
	corpus.Play(corpus.Native(logic), c) // the type's own test reports the differences
	if d == nil || d.Verb == "noop" || d.Blocked != "" {
		return it, false
	}
	it.Resource = drift.ResourceRef{Type: typ, ID: c.Declared.GetText("id")}
	it.Action.Verb, it.Severity = drift.Verb(d.Verb), drift.SeverityDrift
	for _, change := range d.Changes {
		it.Changes = append(it.Changes, drift.Change(change))
	}
	if steps := d.Params.Get("steps").Items(); len(steps) > 0 && steps[0].Has("change") {
		it.Changes = append(it.Changes, drift.Change{What: "run", To: commandLines})
	}
	return it, true
}

func TestEveryBuiltInTypeDescribesItsChangesInWords(t *testing.T) {
	commandLine := regexp.MustCompile(`(^| )--[a-z]|<<<|(^|, |run )(GRANT|REVOKE|CREATE|ALTER|DROP) .*\b(ON|USER|ROLE|DATABASE)\b`)
	saysNothing := regexp.MustCompile(`^(change|write|change if necessary)?$`)
	for _, typ := range catalog.DescribeTypes() {
		cases, err := corpus.Load(os.DirFS("../../../plugins/" + typ.Name + "/testdata/cases"))
		if err != nil || len(cases) == 0 || builtInLogic[typ.Name].Diff == nil {
			t.Fatalf("%s has no cases, or is not in builtInLogic: %v", typ.Name, err)
		}
		for _, c := range cases {
			it, acts := itemOfCase(typ.Name, c)
			if !acts || typ.Name == "command" {
				continue
			}
			line, beneath := changes(it, true, false)
			var cells []string
			for _, change := range append(line, beneath...) {
				cells = append(cells, Style{}.cell(change).shown)
			}
			got := strings.Join(cells, ", ")
			isOnlyCreated := got == "" && itemGlyph(it) == gAdd && it.Changes[0].What == "create" // the glyph stands for that
			if commandLine.MatchString(got) || saysNothing.MatchString(got) && !isOnlyCreated {
				t.Errorf("%s, case %q: the plan shows %q", typ.Name, c.Name, got)
			}
		}
	}
}

func TestWhichCommandLinesAreShown(t *testing.T) {
	run, grant := drift.Change{What: "run", To: commandLines}, drift.Change{What: "grant PROCESS"}
	for _, c := range []struct {
		typ       string
		changes   []drift.Change
		words     string
		byDefault bool
	}{
		{"mysql_user", []drift.Change{grant, run}, "grant PROCESS", false},
		{"mysql_user", []drift.Change{grant, run, {What: "password", To: "version 12ab"}}, "version 12ab", false},
		{"mysql_database", []drift.Change{{What: "create"}, run}, "create", false},
		{"swap", []drift.Change{{What: "change"}, run}, "change", true},
		{"x_mysql_user", []drift.Change{grant, run}, "grant PROCESS", true},
		{"command", []drift.Change{run, {What: "creates", To: "/done"}}, "creates /done", true},
	} {
		it := drift.Item{Resource: drift.ResourceRef{Type: c.typ, ID: c.typ + ":a"}, Action: drift.Action{Verb: drift.Write}, Severity: drift.SeverityDrift, Changes: c.changes}
		done := it
		done.Result = &drift.Result{Status: drift.Applied}
		fleet := view.Fleet{Hosts: []view.Host{{Name: "web"}}, Changes: []view.Change{{Resource: it.Resource, Verb: drift.Write, Changes: c.changes, Hosts: []string{"web"}}}}
		for _, verbose := range []bool{false, true} {
			s := Style{Commands: verbose}
			for name, got := range map[string]string{
				"plan": s.Plan(&drift.Report{Items: []drift.Item{it}}, Options{Verbose: verbose}),
				"SSH plan": s.SSHPlan(fleet, []Step{{Hosts: []string{"web"}, Items: []drift.Item{it}}},
					nil, verbose, false),
				"hub plan": s.FleetPlan(&fleet, true),
				"result":   s.NewResultPrinter([]drift.Item{done}).Item(done),
			} {
				want := verbose || c.byDefault
				if strings.Contains(got, "FIRST") != want || !verbose && !strings.Contains(got, c.words) {
					t.Errorf("%s of %s, verbose %v: want %q, and command lines %v:\n%s", name, c.typ, verbose, c.words, want, got)
				}
			}
		}
	}
}
