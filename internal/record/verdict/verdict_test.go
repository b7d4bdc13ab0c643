package verdict

import "testing"

func TestJudge(t *testing.T) {
	const id = "systemd_unit:app.service"
	about := func(kind Kind, subject, aspect string) []Finding {
		return []Finding{{Kind: kind, Subject: subject, Aspect: aspect, Text: subject + " is " + string(kind)}}
	}
	app := func(u Unit, kinds ...Kind) Snapshot {
		u.Resource = id
		s := Snapshot{Units: map[string]Unit{"app.service": u}}
		for _, kind := range kinds {
			s = s.With(about(kind, "app.service", ""))
		}
		return s
	}
	part := func(u Unit) Snapshot {
		u.Resource = id
		return Snapshot{Units: map[string]Unit{"app@main.service": u}}
	}
	only := func(kind Kind, subject, aspect string) Snapshot {
		return Snapshot{Findings: about(kind, subject, aspect)}
	}
	sentence := func(text string) Snapshot { return Snapshot{Findings: []Finding{{Text: text}}} }
	up, changed, none := app(Unit{Running: true}), Change{Resources: []string{id}}, Snapshot{}
	due := Snapshot{Findings: []Finding{{Kind: Drift, Subject: id, Due: true}}}
	for name, c := range map[string]struct {
		before, now Snapshot
		change      Change
		want        Result
	}{
		"nothing":                          {up, up, changed, Good},
		"a neighbour fails":                {none, only(Failed, "b.service", ""), changed, Worse},
		"it had failed":                    {only(Failed, "b.service", ""), only(Failed, "b.service", ""), changed, Good},
		"its loop hits the start limit":    {only(CrashLoop, "b.service", ""), only(Failed, "b.service", ""), changed, Good},
		"another one had failed":           {only(Failed, "c.service", ""), only(Failed, "b.service", ""), changed, Worse},
		"a repaired unit fails again":      {app(Unit{}, Failed), app(Unit{}, Failed), changed, Worse},
		"the plan stops it":                {up, app(Unit{Stopped: true, Inactive: true}, Failed), changed, Good},
		"it exits 0":                       {up, app(Unit{Inactive: true}), Change{Partial: true}, Worse},
		"a part exits 0":                   {part(Unit{Running: true}), part(Unit{Inactive: true}), Change{}, Worse},
		"an undo stops the part":           {part(Unit{Running: true}), part(Unit{Inactive: true}), Change{Undo: true}, Good},
		"it is restarting":                 {up, app(Unit{}), Change{Settling: true}, Good},
		"one restart while the change ran": {up, app(Unit{Restarts: 1}), Change{Settling: true}, Good},
		"two restarts then":                {up, app(Unit{Restarts: 2}), Change{Settling: true}, Worse},
		"one restart in the soak":          {up, app(Unit{Restarts: 1}), Change{}, Worse},
		"no further restart":               {up.Settled(app(Unit{Restarts: 1})), app(Unit{Restarts: 1}), Change{}, Good},
		"a further restart":                {up.Settled(app(Unit{Restarts: 1})), app(Unit{Restarts: 2}), Change{}, Worse},
		"it always restarted":              {app(Unit{Restarts: 4}), app(Unit{Restarts: 9}, CrashLoop), Change{}, Good},
		"its repair does not last":         {app(Unit{Restarts: 4}).Settled(up), app(Unit{Restarts: 1}), changed, Worse},
		"a new part stops in the soak":     {none.Settled(part(Unit{Running: true})), part(Unit{Inactive: true}), changed, Worse},
		"a port goes":                      {up, app(Unit{Running: true}, Port), Change{}, Worse},
		"it does not listen yet":           {up, app(Unit{Running: true}, Port), Change{Settling: true}, Good},
		"an old probe failure":             {app(Unit{}, Probe), app(Unit{}, Probe), Change{}, Good},
		"the same after a patch":           {app(Unit{}, Probe), app(Unit{}, Probe), Change{Patch: true}, Worse},
		"the same after an undo":           {app(Unit{}, Probe), app(Unit{}, Probe), Change{Resources: []string{id}, Undo: true}, Good},
		"the probe of a later catalog":     {none, app(Unit{}, Probe), Change{}, Good},
		"new drift":                        {none, only(Drift, id, "inactive"), Change{}, Worse},
		"old drift":                        {only(Drift, id, "disabled"), only(Drift, id, "disabled"), Change{}, Good},
		"drift with a new reason":          {only(Drift, id, "disabled"), only(Drift, id, "failed"), Change{}, Worse},
		"repaired drift returns":           {only(Drift, id, "disabled"), only(Drift, id, "disabled"), changed, Worse},
		"a restart that was left out":      {none, due, Change{Partial: true}, Good},
		"a restart that is due again":      {none, due, Change{}, Worse},
		"the clock":                        {none, only(Unsynchronized, "", ""), changed, Good},
		"a short-lived certificate":        {none, only(Certificate, "/a.pem", ExpiresSoon), changed, Good},
		"an expired certificate":           {only(Certificate, "/a.pem", ExpiresSoon), only(Certificate, "/a.pem", "expired on"), changed, Worse},
		"no answer afterwards":             {up, only(Unanswered, "systemd", ""), changed, Unknown},
		"no answer before":                 {only(Unanswered, "systemd", ""), only(Failed, "b.service", ""), changed, Unknown},
		"a stored sentence":                {sentence("b crashes; 3 times"), Snapshot{Findings: []Finding{{Kind: CrashLoop, Text: "b crashes; 7 times"}}}, changed, Good},
		"another sentence":                 {sentence("b crashes"), sentence("c crashes"), changed, Worse},
		"no reboot":                        {Snapshot{BootID: "a"}, Snapshot{BootID: "a"}, Change{Reboot: true}, Unknown},
		"still booting":                    {Snapshot{BootID: "a"}, Snapshot{BootID: "b", Booting: true}, Change{Reboot: true}, Unknown},
		"a useless reboot":                 {Snapshot{BootID: "a"}, Snapshot{BootID: "b", RebootDue: "kernel"}, Change{Reboot: true}, Worse},
		"a reboot":                         {Snapshot{BootID: "a"}, Snapshot{BootID: "b"}, Change{Reboot: true}, Good},
	} {
		if got := Judge(c.before, c.now, c.change); got.Result != c.want || (len(got.Findings) == 0) != (c.want == Good) {
			t.Errorf("%s: got %+v, want %s", name, got, c.want)
		}
	}
}
