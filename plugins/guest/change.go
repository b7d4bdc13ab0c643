package guest

// Change is one thing that an action changes, in short texts for people: mode, from 0600, to 0644. Terminals, web
// pages and tickets show it unchanged. It must never contain a secret.
type Change struct {
	// What names the thing that changes, or the operation. It is empty when From and To are clear without it.
	What string
	// From is empty when nothing is replaced. To is empty when What says everything.
	From, To string
}

func (c Change) value() Value {
	v := Object()
	for _, f := range []struct{ name, text string }{{"from", c.From}, {"to", c.To}, {"what", c.What}} {
		if f.text != "" {
			v = v.WithText(f.name, f.text)
		}
	}
	return v
}

// Changes returns one change for each of the fields that from has: from that value to the declared one.
func Changes(from, declared Value, fields ...string) []Change {
	var changes []Change
	for _, name := range fields {
		if from.Has(name) {
			changes = append(changes, Change{What: name, From: Shown(from.Get(name)), To: Shown(declared.Get(name))})
		}
	}
	return changes
}

// Set returns one change for each of the fields that are declared, without an old value.
func Set(declared Value, fields ...string) []Change {
	var changes []Change
	for _, name := range fields {
		if declared.Has(name) {
			changes = append(changes, Change{What: name, To: Shown(declared.Get(name))})
		}
	}
	return changes
}

// Shown returns a value as a Change shows it. For a secret it returns the reference, not the secret.
func Shown(v Value) string {
	switch {
	case v.Kind() == KindString && v.Text() == "":
		return `""`
	case v.Kind() == KindString:
		return v.Text()
	case v.Kind() == KindList && len(v.Items()) == 0:
		return "none"
	case v.Kind() == KindList:
		var all []string
		for _, item := range v.Items() {
			all = append(all, Shown(item))
		}
		return joinAll(all, ",")
	case v.Has("secret_ref"):
		return "secret " + v.GetText("secret_ref")
	}
	return string(Encode(v))
}
