package ansible

import (
	"strings"
	"testing"
)

func TestAHandlerThatAlsoEnablesItsUnit(t *testing.T) {
	const (
		writes  = "{copy: dest=/a content=b, notify: h}"
		enables = "state=restarted enabled=true"
		refused = "something other than restart or reload"
	)
	for _, c := range []struct{ name, tasks, handler, unit, comment string }{
		{name: "no task names the unit", tasks: writes, handler: enables,
			unit: "state: started enabled: true restart_on: file:/a"},
		{name: "a task starts it", tasks: writes + ", {service: name=web state=started}",
			handler: "state=reloaded enabled=yes", unit: "state: started enabled: true reload_on: file:/a"},
		{name: "only its start notifies", tasks: "{service: name=web state=started, notify: h}", handler: enables,
			unit: "state: started enabled: true"},
		{name: "it also unmasks", tasks: writes, handler: enables + " masked=false",
			unit: "state: started enabled: true masked: false restart_on: file:/a"},
		{name: "a task disables it", tasks: writes + ", {service: name=web enabled=false}", handler: enables,
			unit: "enabled: false", comment: "enables a unit that a task disables"},
		{name: "it disables", tasks: writes, handler: "state=restarted enabled=false", comment: refused},
		{name: "it masks", tasks: writes, handler: "state=restarted masked=true", comment: refused},
	} {
		t.Run(c.name, func(t *testing.T) {
			handlers := "handlers: [{name: h, systemd: name=web " + c.handler + "}]"
			playbook := "- {hosts: all, tasks: [" + c.tasks + "], " + handlers + "}"
			role := converted(t, map[string]string{"site.yml": playbook})

			declarations, comment, _ := strings.Cut(role, "# Not converted")
			_, unit, _ := strings.Cut(declarations, "name: web.service")
			unit = strings.NewReplacer(",", "", "}", "", "['", "", "']", "", "- file", "file").Replace(unit)
			if got := strings.Join(strings.Fields(unit), " "); got != c.unit {
				t.Errorf("the unit has %q, want %q:\n%s", got, c.unit, role)
			}
			if (comment == "") != (c.comment == "") || !strings.Contains(comment, c.comment) {
				t.Errorf("want the comment %q:\n%s", c.comment, role)
			}
		})
	}
}
