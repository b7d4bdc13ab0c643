package undo

import (
	"slices"

	"gyrum.ai/internal/backend/locale"
	"gyrum.ai/internal/util/canonical"
)

func (t *thing) isLocale() bool {
	return t.traits != nil && slices.Contains(t.traits.Restores, "successor")
}

// hasBeenDefault reports whether the thing is a locale that is the default, or has been by the records of some things. A database that was
// created in that time does not start without it.
func (t *thing) hasBeenDefault(things []*thing) bool {
	if !t.isLocale() {
		return false
	}
	replaced := func(other *thing) bool { return other.isLocale() && t.isNamed(other.formerDefault()) }
	return t.isDefault() || t.wasDeclaredDefault() || slices.ContainsFunc(things, replaced)
}

func (t *thing) isDefault() bool {
	variables, err := t.on.read(locale.PAMPath)
	return err == nil && t.isNamed(locale.Variable(string(variables), "LANG"))
}

func (t *thing) wasDeclaredDefault() bool {
	return t != nil && (fieldsOf(t.Declared)["default"] == true || t.earlier.wasDeclaredDefault())
}

// formerDefault returns the default from before gyrum changed a locale, and "" for other things.
func (t *thing) formerDefault() string {
	if !t.isLocale() {
		return ""
	}
	return canonical.Members(t.Observed).Text("successor")
}

// isNamed reports whether a name stands for the locale. LANG can have the spelling of its entry, such as de_DE for de_DE.iso88591.
func (t *thing) isNamed(name string) bool {
	own := t.resource().Text("name")
	providesBoth := func(e locale.Entry) bool { return e.Provides(own) && e.Provides(name) }
	list, err := t.on.read(locale.ListPath)
	return locale.Normal(name) == locale.Normal(own) || err == nil && slices.ContainsFunc(locale.Entries(string(list)), providesBoth)
}

// isOwnDefault reports whether the thing is a locale that gyrum has generated and made the default in place of another, which it still is.
func (t *thing) isOwnDefault() bool {
	hasReplaced := t.formerDefault() != "" && !t.isNamed(t.formerDefault())
	return hasReplaced && t.created && t.wasDeclaredDefault() && t.isDefault()
}

// withoutDefault returns the declaration that keeps a locale, and restores the default that it has replaced.
func (t *thing) withoutDefault() map[string]any {
	declared := fieldsOf(t.Declared)
	delete(declared, "default")
	declared["successor"] = t.formerDefault()
	return declared
}
