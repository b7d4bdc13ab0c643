package host_test

import (
	"context"
	"testing"

	"gyrum.ai/engine/host"
)

func TestCaddyValidatesAsItsUserOnTheHostItself(t *testing.T) {
	const test = "caddy validate --config /etc/caddy/Caddyfile"
	noCopy := func(context.Context, []host.PathChange, []host.CommandSpec) ([]host.CommandOutcome, error) {
		return nil, host.ErrNoPreview
	}

	for validator, want := range map[string]bool{test: true, "runuser -u caddy -- " + test: false} {
		file := declare(`{"type":"file","id":"file:/etc/f","path":"/etc/f","content":"a"}`)
		file.Role = "caddy"
		s := newStage(t, file, declare(`{"type":"systemd_unit","id":"systemd_unit:caddy.service",`+
			`"name":"caddy.service","restart_on":["file:/etc/f"],"validate":"`+validator+`"}`))

		var ran []host.CommandSpec
		inPlace := func(_ context.Context, spec host.CommandSpec) (host.CommandOutcome, error) {
			ran = append(ran, spec)
			return host.CommandOutcome{}, nil
		}
		s.write(host.WriteConfig{Validation: host.Validation{Preview: noCopy, InPlace: inPlace}})
		s.do("file_replace", replace("file:/etc/f", "/etc/f", "0644", "root", "root"))

		if len(ran) != 1 || ran[0].AsUnitUser != want {
			t.Errorf("%s has run as %+v", validator, ran)
		}
	}
}
