package watched

import (
	"fmt"
	"testing"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/internal/drift"
)

func TestTheTableOfServicesDecidesWhatAKnownFileNeeds(t *testing.T) {
	host := Host{Resources: []drift.Resource{{Type: "systemd_unit", ID: "systemd_unit:mysql.service", Declared: []byte(`{"name":"mysql.service"}`)}}}
	mariadb := rehearse.RecordedService{Unit: "mariadb.service"}
	for _, name := range []string{"/etc/mysql/conf.d/mysqldump.cnf", "/etc/mysql/conf.d/server.cnf"} {
		declared := fmt.Appendf(nil, `{"path":%q}`, name)
		host.Resources = append(host.Resources, drift.Resource{Type: "file", ID: "file:" + name, Declared: declared, Content: &drift.Content{}})
		mariadb.Files = append(mariadb.Files, rehearse.OpenedFile{Path: name})
	}
	got := host.judge(&rehearse.Recording{Services: []rehearse.RecordedService{mariadb}}, nil).MissingInputs
	if len(got) != 1 || got[0].Unit != "mysql.service" || got[0].Line != `restart_on: ["file:/etc/mysql/conf.d/server.cnf"]` {
		t.Errorf("want only the server's file, for the declared alias: %+v", got)
	}
}
