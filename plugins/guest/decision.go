package guest

// The severities of a decision.
const (
	// SeverityDrift is a difference that the action closes.
	SeverityDrift = "drift"
	// SeverityWarn is for something that people should know but that is not a difference.
	SeverityWarn = "warn"
	// SeverityError is for an item whose action will not be executed.
	SeverityError = "error"
)

// Input is what diff gets for one resource.
type Input struct {
	Declared, Observed, Facts Value
	// Inputs are those of Observation.Inputs that other items of the plan change.
	Inputs []string
	// Packages are the package items that are executed earlier in the plan.
	Packages []string
}

// Decision is the result of diff for a resource that is not in sync: the one action that closes the gap.
type Decision struct {
	// Verb names the main change.
	Verb string
	// Params lists everything that the action will do.
	Params Value
	// Changes lists the same for people. It enters no hash.
	Changes []Change
	Reason  Reason
	// Severity is one of the constants above. When it is empty, it is SeverityError if Blocked is set and
	// SeverityDrift otherwise.
	Severity string
	// Repeats means that every apply performs the action again, because it is not idempotent.
	Repeats bool
	// Blocked is the reason why the action will not be executed.
	Blocked string
	// Note is a remark for people. It enters no hash.
	Note string
	// Needs are things that the action requires and that do not exist on the host yet.
	Needs []Need
}

// The kinds of a Need.
const (
	NeedPath    = "path"
	NeedUser    = "user"
	NeedGroup   = "group"
	NeedUnit    = "unit"
	NeedPackage = "package"
	NeedFile    = "file"
	// NeedService is a running server, named by what the names of its units begin with.
	NeedService = "service"
)

// Need is something that an action requires and that is missing on the host. When an earlier item of the plan creates
// it, the action can run; otherwise the engine blocks the action.
type Need struct {
	// Kind is one of the constants above: path is a parent directory, file is a file that this type never creates, and
	// package is a version that apt can install.
	Kind string
	// Name is the path, or the name of the account, the unit or the package.
	Name string
	// Text is the reason that people see when the action is blocked. It should say what to declare.
	Text string
}

// ErrorDecision returns a decision that reports an error and does nothing.
func ErrorDecision(code, text string) *Decision {
	return &Decision{Verb: "noop", Severity: SeverityError, Reason: Reason{code, text}}
}

func (d *Decision) value() Value {
	if d == nil {
		return Null
	}
	severity := d.Severity
	switch {
	case d.Blocked != "":
		severity = SeverityError
	case severity == "":
		severity = SeverityDrift
	}
	v := Record("verb", d.Verb, "severity", severity).With("reason", d.Reason.value())
	if !d.Params.IsNull() {
		v = v.With("params", d.Params)
	}
	if len(d.Changes) > 0 {
		changes := make([]Value, len(d.Changes))
		for i, c := range d.Changes {
			changes[i] = c.value()
		}
		v = v.With("changes", List(changes...))
	}
	if d.Repeats {
		v = v.With("idempotent", Bool(false))
	}
	if d.Blocked != "" {
		v = v.WithText("blocked", d.Blocked)
	}
	if d.Note != "" {
		v = v.WithText("note", d.Note)
	}
	if len(d.Needs) > 0 {
		needs := make([]Value, len(d.Needs))
		for i, n := range d.Needs {
			needs[i] = Record("kind", n.Kind, "name", n.Name, "text", n.Text)
		}
		v = v.With("needs", List(needs...))
	}
	return v
}

// Diffing returns the phase diff. The function compares one resource and returns nil when it is in sync.
func Diffing(diff func(Input) *Decision) Phase {
	return batch(func(r Value) Value {
		changing := r.Get("changing")
		return diff(Input{
			Declared: r.Get("declared"), Observed: r.Get("observed"), Facts: r.Get("facts"),
			Inputs: changing.Get("inputs").Texts(), Packages: changing.Get("package").Texts(),
		}).value()
	})
}
