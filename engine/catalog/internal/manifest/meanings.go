package manifest

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/internal/backend/nftables"
	"gyrum.ai/engine/internal/manifest/document"
	"gyrum.ai/engine/internal/manifest/keep"
	"gyrum.ai/engine/internal/manifest/schema"
)

// laterMeaning is a feature that the definitions of earlier releases accept, although those releases do not implement it.
type laterMeaning struct {
	since, what string
	// silent is set if earlier releases compute the same digest for the resource, and then do something else.
	silent bool
	usedBy func(*Declared) bool
}

// laterMeanings lists the features that the recorded definitions do not show. A new feature gets a new field and needs no entry.
var laterMeanings = []laterMeaning{
	{since: "0.3.0", what: "the word keep", usedBy: (*Declared).keepsAnOwner},
	{since: "0.3.0", what: "amending a file from a directory's source", usedBy: (*Declared).isAmended},
	{since: "0.4.0", what: "a value with state: absent", silent: true, usedBy: (*Declared).removesOneValue},
	{since: "0.4.0", what: "file_mode without source", silent: true, usedBy: (*Declared).setsModesOfTree},
	{since: "0.4.0", what: "a whole number with a decimal point", usedBy: (*Declared).hasWholeFloat},
	{since: "0.4.0", what: "a list or null as an INI value", usedBy: (*Declared).repeatsOrOmitsValue},
	{since: "0.4.0", what: "the definition of the custom type", usedBy: (*Declared).hasLaterDefinition},
	{since: "0.6.0", what: "the variable $sshd_ports", usedBy: func(d *Declared) bool { return nftables.NeedsSSHPorts(d.Node.Str("rules")) }},
	{since: "0.10.0", what: "the filter raw for a secret", usedBy: (*Declared).hasRawSecret},
	{since: "0.11.0", what: "a declaration that a loop repeats", usedBy: func(d *Declared) bool { return d.repeated }},
}

// Misread reports whether a release before 0.4.0 would accept one of the role's resources and do something else.
func (ro *Role) Misread() bool {
	for i := range ro.Resources {
		for _, meaning := range laterMeanings {
			if meaning.silent && meaning.usedBy(&ro.Resources[i]) {
				return true
			}
		}
	}
	return false
}

// keepsAnOwner reports whether the owner or the group is keep. For 0.2.0, that is the name of an account.
func (d *Declared) keepsAnOwner() bool {
	hasWord := d.Node.Str("owner") == keep.Word || d.Node.Str("group") == keep.Word
	return hasWord && allowsKeep(d.Schema.Def)
}

func (d *Declared) isAmended() bool { return d.listed != nil && d.listed != d.Node }

// entryValue returns the value of a key in an INI or JSON file, or nil for other resources.
func (d *Declared) entryValue() *document.Node {
	if d.Schema.Render != drift.RenderEntry {
		return nil
	}
	return d.Node.Get("value")
}

// removesOneValue reports whether an absent key has a value. 0.3.0 removes the key with all its values.
func (d *Declared) removesOneValue() bool { return !d.present && d.entryValue() != nil }

// setsModesOfTree reports whether file_mode applies to the files that exist in a directory. 0.3.0 leaves their modes.
func (d *Declared) setsModesOfTree() bool {
	mode := d.Node.Str("file_mode")
	if mode == "" || mode == keep.Word || !d.present || d.Node.Get("source") != nil {
		return false
	}
	recursive := d.interpreted("recursive")
	return recursive != nil && recursive.Text == "true"
}

// hasWholeFloat reports whether a value has a number such as 1.0. 0.3.0 writes it as the integer 1.
func (d *Declared) hasWholeFloat() bool {
	return anyNode(d.entryValue(), func(n *document.Node) bool {
		if n.Kind != schema.Float {
			return false
		}
		number, err := strconv.ParseFloat(n.Text, 64)
		return err == nil && number == math.Trunc(number)
	})
}

// respelledValue returns the value of a key as the views of 0.3.0 have it, where 1.50 is 1.5. It returns nil if that changes nothing.
func (d *Declared) respelledValue() json.RawMessage {
	if d.entryValue() == nil {
		return nil
	}
	var view struct {
		Value struct {
			Text string `json:"$json"`
		}
	}
	if err := json.Unmarshal(d.View, &view); err != nil || view.Value.Text == "" {
		return nil // the value has no decimal point
	}
	shortest, err := canonical.Transform([]byte(view.Value.Text))
	if err != nil || string(shortest) == view.Value.Text {
		return nil
	}
	return append(canonical.AppendString([]byte(`{"$json":`), string(shortest)), '}')
}

func (d *Declared) repeatsOrOmitsValue() bool {
	value := d.entryValue()
	if value == nil || d.text("format") != "ini" {
		return false
	}
	return value.Kind == schema.List || value.Kind == schema.Null
}

// hasLaterDefinition reports whether the type.json of a custom type has members that releases before 0.4.0 refuse.
func (d *Declared) hasLaterDefinition() bool {
	if d.builtIn() {
		return false
	}
	return slices.ContainsFunc(d.Schema.Def.Fields, func(f schema.FieldValue) bool {
		return f.Restricts || f.Alts[0].Around != nil
	})
}

// WholeFileInput returns the id of a resource whose inputs name a file for its lines and settings, or "". That needs 0.4.0.
func WholeFileInput(roles []*Role) string {
	undeclared := map[string]bool{}
	eachResource(roles, func(_ *Role, d *Declared) {
		if file := wholeFileID(&d.Resource); file != "" {
			undeclared[file] = true
		}
	})
	eachResource(roles, func(_ *Role, d *Declared) { delete(undeclared, d.ID) })

	found := ""
	eachResource(roles, func(_ *Role, d *Declared) {
		for _, field := range inputFields {
			for _, input := range d.Node.List(field) {
				if found == "" && d.interpreted(field) != nil && undeclared[cleanID(input.Text)] {
					found = d.ID
				}
			}
		}
	})
	return found
}
