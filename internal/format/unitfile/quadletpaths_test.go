package unitfile

import "testing"

func TestQuadletsDefineServices(t *testing.T) {
	for file, want := range map[string]Definition{
		"/web.container": {Name: "web.service"}, "/app/db.volume": {Name: "db-volume.service"}, "/web@.container": {Name: "web@.service"},
		"/lan.network.d/mtu.conf":   {Name: "lan-network.service", DropIn: true},
		"/users/1000/web.container": {}, "/web.env": {}, "-old/web.container": {},
	} {
		if got, ok := DefinitionAt("/etc/containers/systemd" + file); ok != (want.Name != "") || ok && got != want {
			t.Errorf("%s: got %v, %v, want %v", file, got, ok, want)
		}
	}
}
