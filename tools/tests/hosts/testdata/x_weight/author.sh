# Adds a type for a daemon with a Unix socket to the catalog of the guide.
gyrum plugin new x_weight
cd plugins/x_weight
rm observe.go diff.go apply.go

cat >type.cue <<'END'
package gyrum

#types: {
	// The weight of a server in the memory of a daemon.
	x_weight: {
		type!: "x_weight"
		id?: "x_weight:\(name)" | error("the id is x_weight:<name>, exactly")
		name!: =~"^[a-z]+$" | error("lower-case letters")
		weight: *7 | int | error("a number")
		// The id of the unit whose restart resets the weight.
		unit?: #Text | error("an id")
	}
}
END

cat >plugin.cue <<'END'
package xweight

plugin: {
	type:     "x_weight"
	version:  1
	abi:      1
	verbs:    ["write"]
	decision: "0003-x-weight"
	render:   "none"
	undo:     "never"
	observe: program_query: scope: ["id"]
	apply: program_change: scope: ["id"]
	programs: {
		queries: show: run: ["/usr/bin/perl", "/usr/local/bin/weights", "show", "${name|word}"]
		queries: show: socket: "/run/weights.sock"
		changes: assign: run: ["/usr/bin/perl", "/usr/local/bin/weights", "assign", "${name|word}", "${weight|word}"]
	}
}
END

cat >weight.go <<'END'
package xweight

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
)

func Observe(h read.Host, declared guest.Value) guest.Observation {
	reply, err := h.ProgramQuery(declared.GetText("id"), "show")
	if o := live.Unanswered(reply.Value, err); o != nil {
		return *o
	}
	server, err := guest.Decode([]byte(reply.Output()))
	if err != nil {
		return guest.Unobservable(err)
	}
	return guest.Observation{Observed: server, Inputs: guest.List(declared.Get("unit")).Texts()}
}

func Diff(in guest.Input) *guest.Decision {
	if d := live.Await(in, "/usr/bin/perl", "weights"); d != nil {
		return d
	}
	if len(in.Inputs) > 0 || in.Observed.Get("weight").Number() != in.Declared.Get("weight").Number() {
		return live.Decide("write", "differs", "has another weight", live.Step("assign"))
	}
	return nil
}

func Apply(_ read.Host, h write.Host, declared guest.Value, _ guest.Action) (guest.Value, *guest.Error) {
	return guest.Null, h.ProgramChange(declared.GetText("id"))
}
END
./build
cd ../..

printf 'Status: Accepted\n\nx_weight has the query show and the change assign.\n' >docs/adr/0003-x-weight.md
gyrum lock
gyrum lint
