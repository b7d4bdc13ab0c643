package apply

import (
	"errors"
	"slices"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestAFailedStartIsRepeatedOnceAfterOtherActions(t *testing.T) {
	proxy := unit("proxy.service")
	ports := file("/etc/ports", "8080")
	client := unit("client.service", proxy.ID)
	migration := proxy
	migration.ServiceType = "oneshot"
	taken := errors.New("address already in use")

	for name, tt := range map[string]struct {
		declared []any
		prepare  func(*bench)
		did      []string
		code     int
	}{
		"a later action removes the cause": {
			declared: []any{"proxy", proxy, file("/a", "1"), client, "web", ports},
			prepare:  func(b *bench) { b.after[ports.ID] = func() { delete(b.fail, proxy.ID) } },
			did: []string{"start " + proxy.ID, "write file:/a", "write " + ports.ID, "start " + proxy.ID,
				"start " + client.ID},
		},
		"the cause stays": {
			declared: []any{"proxy", proxy, file("/a", "1"), client, "web", ports},
			did:      []string{"start " + proxy.ID, "write file:/a", "write " + ports.ID, "start " + proxy.ID},
			code:     drift.ExitError,
		},
		"nothing has happened since": {
			declared: []any{"web", ports, "proxy", proxy},
			did:      []string{"write " + ports.ID, "start " + proxy.ID},
			code:     drift.ExitError,
		},
		"a oneshot service is not repeated": {
			declared: []any{"proxy", migration, "web", ports},
			did:      []string{"start " + proxy.ID, "write " + ports.ID},
			code:     drift.ExitError,
		},
		"a restart is not repeated": {
			declared: []any{"proxy", file("/a", "1"), unit("proxy.service", "file:/a"), "web", ports},
			prepare:  func(b *bench) { b.units["proxy.service"] = map[string]string{} },
			did:      []string{"write file:/a", "start " + proxy.ID, "write " + ports.ID},
			code:     drift.ExitError,
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, tt.declared...)
			b.fail[proxy.ID] = taken
			if tt.prepare != nil {
				tt.prepare(b)
			}

			result := b.apply()
			if !slices.Equal(b.did, tt.did) || result.ExitCode() != tt.code {
				t.Errorf("did %q with exit code %d: %s", b.did, result.ExitCode(), results(result.Executed))
			}
			if slices.ContainsFunc(result.Executed.Items, func(it drift.Item) bool { return it.Pass > 1 }) {
				t.Errorf("a second pass has run: %s", results(result.Executed))
			}
		})
	}
}

func TestAUnitThatItsPackageHasStartedIsRestartedInPlaceOfAReload(t *testing.T) {
	conf := file("/etc/conf", "1")
	web := unit("web.service", conf.ID)
	web.Reloads = true
	b := newBench(t, "web", pkg("web"), conf, web)
	b.after["package:web"] = func() { b.units["web.service"] = map[string]string{} }
	lastAction := func() string {
		items := b.apply().Executed.Items
		return string(items[len(items)-1].Action.Params)
	}

	if got := lastAction(); got != `{"restart":true}` {
		t.Errorf("the first apply has the parameters %s", got)
	}
	b.values[conf.ID] = "edited"
	b.units["web.service"][conf.ID] = "edited"
	if got := lastAction(); got != `{"reload":true}` {
		t.Errorf("a later apply has the parameters %s", got)
	}
}
