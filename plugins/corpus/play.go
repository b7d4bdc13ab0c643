package corpus

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/plugins/guest"
)

// Plugin is the type that the cases are played with, either as Go functions or as modules. Each phase takes a request
// and returns output and status. While a phase runs, ask answers its capabilities.
type Plugin struct {
	Observe func(ask Ask, request []byte) (output []byte, status int32)
	Diff    func(request []byte) (output []byte, status int32)
	Apply   func(ask Ask, request []byte) (output []byte, status int32)
}

// Ask answers one call of a capability.
type Ask func(capability string, request []byte) (reply []byte)

// Play plays one case and returns a message for each difference from what the case expects.
func Play(p Plugin, c Case) []string {
	g := &player{c: c}
	observation := g.one(p.observe(g.ask, c.Declared))
	if c.Expect["want"] == "unobservable" {
		g.unobservable(observation)
		return g.wrong
	}
	if u := observation.Get("unobservable"); !u.IsNull() {
		g.fail("unobservable: %s", u.GetText("text"))
		return g.wrong
	}
	g.json("observed", observation.Get("observed"))
	if want, expected := g.c.Expect["inputs"]; expected && want != strings.Join(observation.Get("inputs").Texts(), ", ") {
		g.fail("inputs: %s", guest.Encode(observation.Get("inputs")))
	}
	g.changing(observation)
	decision := g.one(p.diff(c, observation))
	g.decision(decision)
	if g.wrong == nil && (len(c.Does) > 0 || c.Expect["fails"] != "") {
		g.apply(p, observation, decision)
	}
	return g.wrong
}

// player plays one case. It answers the plugin's calls and collects the differences.
type player struct {
	c     Case
	wrong []string
	did   []string
}

func (g *player) fail(format string, args ...any) {
	g.wrong = append(g.wrong, fmt.Sprintf(format, args...))
}

func (g *player) ask(capability string, request []byte) []byte {
	reply, ok := g.c.Reply(capability, request)
	if !ok {
		g.fail("the plugin called %s with %s, and the case has no reply for it", capability, request)
		return []byte(`{"error":{"code":"invalid","text":"the case has no reply"}}`)
	}
	return reply
}

// Reply returns what the host of the case replies to a request. ok is false if the case does not say it.
func (c *Case) Reply(capability string, request []byte) (reply []byte, ok bool) {
	keys := []string{}
	if asked, err := guest.Decode(request); err == nil {
		for _, f := range asked.Fields() {
			value := f.Value.Text()
			if f.Value.Kind() != guest.KindString {
				value = string(guest.Encode(f.Value))
			}
			keys = append(keys, capability+"?"+f.Name+"="+value)
		}
		for _, f := range asked.Fields() {
			keys = append(keys, capability+"?"+f.Name)
		}
	}
	for _, key := range append(keys, capability) {
		if reply, ok := c.Replies[key]; ok {
			return guest.Encode(reply), true
		}
	}
	return nil, false
}

// Ask answers a capability as the host of the case, for the conformance suite.
func (c *Case) Ask(_ context.Context, capability string, request []byte) ([]byte, error) {
	if reply, ok := c.Reply(capability, request); ok {
		return reply, nil
	}
	return []byte(`{"error":{"code":"unavailable","text":"the case has no reply"}}`), nil
}

// do records an effect. It succeeds unless the case has a reply for it.
func (g *player) do(capability string, request []byte) []byte {
	g.did = append(g.did, capability+" "+string(request))
	if reply, ok := g.c.Reply(capability, request); ok {
		return reply
	}
	return []byte("{}")
}

func (p Plugin) observe(ask Ask, declared guest.Value) ([]byte, int32) {
	return p.Observe(ask, guest.Encode(guest.Object().With("resources", guest.List(declared))))
}

func (p Plugin) diff(c Case, o guest.Value) ([]byte, int32) {
	in := guest.Object().With("declared", c.Declared).With("observed", o.Get("observed")).With("facts", o.Get("facts")).
		With("changing", merge(guest.Object(), c.Changing))
	return p.Diff(guest.Encode(guest.Object().With("resources", guest.List(in))))
}

// one returns the only result of a batch.
func (g *player) one(output []byte, status int32) guest.Value {
	v, err := guest.Decode(output)
	if err != nil || status != guest.StatusAnswer || len(v.Get("results").Items()) != 1 {
		g.fail("status %d, output %s", status, output)
		return guest.Null
	}
	return v.Get("results").Items()[0]
}

func (g *player) unobservable(o guest.Value) {
	u := o.Get("unobservable")
	switch {
	case u.IsNull():
		g.fail("the resource was observed: %s", guest.Encode(o))
	case u.GetText("code") != "unobservable" || !o.Get("observed").IsNull():
		g.fail("an unobservable resource needs the code unobservable and no observed record: %s", guest.Encode(o))
	}
	g.part("text", u.GetText("text"))
}

// changing checks that the observation names the inputs that the case lists as changing. The engine would not tell the
// plugin about others, except the resource itself for --rerun.
func (g *player) changing(o guest.Value) {
	for _, input := range g.c.Changing.Get("inputs").Texts() {
		if !slices.Contains(o.Get("inputs").Texts(), input) && input != g.c.Declared.GetText("id") {
			g.fail("the observation does not name the input %s: %s", input, guest.Encode(o.Get("inputs")))
		}
	}
	if len(g.c.Changing.Get("package").Items()) > 0 && !o.Get("package_may_start").True() {
		g.fail("the observation does not set PackageMayStart, so diff would not get the packages")
	}
}

func (g *player) decision(d guest.Value) {
	got := "in sync"
	if !d.IsNull() {
		got = d.GetText("verb") + " " + d.GetText("severity") + " " + d.Get("reason").GetText("code")
	}
	if want := g.c.Expect["want"]; got != want {
		expected := fmt.Sprintf("the case wants %q", want)
		if want == "" {
			expected = "the case has no line want"
		}
		g.fail("it says %q, and %s: %s", got, expected, guest.Encode(d))
		return
	}
	if d.IsNull() {
		return
	}
	g.json("params", d.Get("params"))
	g.changes(d.Get("changes").Items())
	for _, key := range []string{"blocked", "note"} {
		if _, expected := g.c.Expect[key]; !expected && d.Has(key) {
			g.fail("%s: %s", key, d.GetText(key))
		}
		g.part(key, d.GetText(key))
	}
	g.part("text", d.Get("reason").GetText("text"))
	var needs []string
	for _, n := range d.Get("needs").Items() {
		needs = append(needs, n.GetText("kind")+" "+n.GetText("name"))
		if !strings.Contains(n.GetText("text"), "declare") {
			g.fail("the text of a need must say what to declare: %q", n.GetText("text"))
		}
	}
	if got := strings.Join(needs, ", "); got != g.c.Expect["needs"] {
		g.fail("needs: %s", got)
	}
	if repeats := d.Has("idempotent"); repeats != (d.GetText("severity") == "warn" && d.GetText("verb") == "run") {
		g.fail("idempotent: %v", repeats)
	}
	g.complete(d)
}

func (g *player) changes(changes []guest.Value) {
	var got string
	for _, c := range changes {
		from := guest.Join(c.GetText("what"), " ", c.GetText("from"))
		if c.Has("from") {
			from += " ->"
		}
		got = guest.Join(got, ", ", guest.Join(from, " ", c.GetText("to")))
	}
	if want, expected := g.c.Expect["changes"]; expected && got != want {
		g.fail("changes: %s", got)
	}
}

// complete checks what is true for every decision: it has a reason with a text, it lists changes unless it does
// nothing, and only an error is blocked.
func (g *player) complete(d guest.Value) {
	if d.GetText("verb") != "noop" && len(d.Get("changes").Items()) == 0 {
		g.fail("the decision lists no changes")
	}
	if d.Get("reason").GetText("text") == "" {
		g.fail("the reason has no text")
	}
	if d.Has("blocked") && d.GetText("severity") != "error" {
		g.fail("a blocked decision must have the severity error, not %s", d.GetText("severity"))
	}
}

func (g *player) part(key, got string) {
	if want, expected := g.c.Expect[key]; expected && !strings.Contains(got, want) || expected && want == "" {
		g.fail("%s: %q does not contain %q", key, got, want)
	}
}

// json compares a whole value. Without a line for params there must be no params.
func (g *player) json(key string, got guest.Value) {
	line, expected := g.c.Expect[key]
	if !expected {
		if key == "params" && len(got.Fields()) > 0 {
			g.fail("params: %s", guest.Encode(got))
		}
		return
	}
	want, err := guest.Decode([]byte(line))
	if err != nil {
		g.fail("%s: %s", key, err.Text)
		return
	}
	if string(guest.Encode(want)) != string(guest.Encode(got)) {
		g.fail("%s: %s", key, guest.Encode(got))
	}
}

func (g *player) apply(p Plugin, o, d guest.Value) {
	action := guest.Record("verb", d.GetText("verb")).With("params", d.Get("params"))
	request := guest.Object().With("declared", g.c.Declared).With("observed", o.Get("observed")).
		With("facts", o.Get("facts")).With("action", action)
	output, status := p.Apply(g.doOrAsk, guest.Encode(request))
	if !slices.Equal(g.did, g.c.Does) {
		g.fail("apply made these effects:\n\t%s", strings.Join(g.did, "\n\t"))
	}
	answer, err := guest.Decode(output)
	if err != nil {
		g.fail("apply: %s", err.Text)
		return
	}
	want, fails := g.c.Expect["fails"]
	text := answer.Get("error").GetText("text")
	if fails != (status == guest.StatusError) || !strings.Contains(text, want) {
		g.fail("apply: status %d, %s", status, output)
	}
}

// doOrAsk answers the calls of apply. A capability that the case lists under "does" is an effect, any other one is a
// question.
func (g *player) doOrAsk(capability string, request []byte) []byte {
	for _, line := range g.c.Does {
		if name, _, _ := strings.Cut(line, " "); name == capability {
			return g.do(capability, request)
		}
	}
	if _, ok := g.c.Reply(capability, request); !ok {
		return g.do(capability, request)
	}
	return g.ask(capability, request)
}
