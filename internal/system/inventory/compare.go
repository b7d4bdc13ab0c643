package inventory

import (
	"maps"
	"slices"
	"strings"
)

// Difference is a fact that is not the same on two systems, or at two times.
type Difference struct {
	Key
	InFirst, InSecond bool
	// Fields has the attributes that differ, if both sides have the fact.
	Fields []Contrast
}

// Contrast has the two values of a Field.
type Contrast struct {
	Name, First, Second string
	Secret              bool
}

// description is a fact of any kind.
type description struct {
	fields []Field
	// part and source are where it was read.
	part   Part
	source string
}

func (f Facts) describe() map[Key]description {
	all := map[Key]description{{KindHost, "name"}: {fields: []Field{field("value", f.Hostname)}}}
	describeEach(all, KindPackage, Packages, f.Packages)
	describeEach(all, KindUser, Accounts, f.Users)
	describeEach(all, KindGroup, Accounts, f.Groups)
	describeEach(all, KindMembership, Accounts, f.Memberships)
	describeEach(all, KindAccountFile, Accounts, f.AccountFiles)
	describeEach(all, KindUnit, Units, f.Units)
	describeEach(all, KindPort, Ports, f.Ports)
	for tool, ruleset := range f.Rulesets {
		if rules := ruleset.Rules(); rules != "" {
			all[Key{KindFirewall, tool}] = description{[]Field{field(FieldRules, rules)}, Firewall, tool}
		}
	}
	for name, role := range f.PostgresRoles {
		all[Key{KindPostgresRole, name}] = description{role.Fields(), Postgres, role.Cluster}
	}
	for name, database := range f.PostgresDatabases {
		all[Key{KindPostgresDatabase, name}] = description{database.Fields(), Postgres, database.Cluster}
	}
	for _, instance := range f.Instances {
		all[Key{Kind(instance.Type), instance.Name}] = description{instance.Fields(), Instances, instance.Type}
	}
	return all
}

func describeEach[Fact interface{ Fields() []Field }](all map[Key]description, kind Kind, part Part, facts map[string]Fact) {
	for name, fact := range facts {
		all[Key{kind, name}] = description{fields: fact.Fields(), part: part}
	}
}

// hides reports whether a failed query may be the reason why a fact is missing or differs.
func (u Unknown) hides(d description) bool {
	samePart := u.Part == d.part || (u.Part == UnitFiles && d.part == Units)
	sameSource := u.Source == "" || u.Source == d.source
	return samePart && sameSource && !u.Partial
}

// Keys returns the keys of all facts, sorted.
func (f Facts) Keys() []Key { return slices.SortedFunc(maps.Keys(f.describe()), compareKeys) }

func compareKeys(a, b Key) int { return strings.Compare(a.String(), b.String()) }

// Compare returns the known differences, sorted by key. It omits the facts that one side could not read, so the caller must report the
// unknowns of both.
func Compare(first, second Facts) []Difference {
	a := first.describe()
	b := second.describe()
	either := maps.Clone(a)
	maps.Copy(either, b)
	unknown := slices.Concat(first.Unknown, second.Unknown)

	var all []Difference
	for key, fact := range either {
		if slices.ContainsFunc(unknown, func(u Unknown) bool { return u.hides(fact) }) {
			continue
		}
		d := Difference{Key: key}
		_, d.InFirst = a[key]
		_, d.InSecond = b[key]
		if d.InFirst && d.InSecond {
			d.Fields = contrast(a[key].fields, b[key].fields)
		}
		if d.InFirst != d.InSecond || d.Fields != nil {
			all = append(all, d)
		}
	}
	slices.SortFunc(all, func(x, y Difference) int { return compareKeys(x.Key, y.Key) })
	return all
}

// contrast compares the fields of two facts of one kind.
func contrast(first, second []Field) []Contrast {
	var all []Contrast
	for i, f := range first {
		if f.Value != second[i].Value {
			all = append(all, Contrast{Name: f.Name, First: f.Value, Second: second[i].Value, Secret: f.Secret})
		}
	}
	return all
}

// Changes is what one step of a recording changed.
type Changes struct {
	// Keys are sorted.
	Keys []Key
	// These have the earlier values of the changed facts. That of a new fact is zero.
	Packages map[string]Package
	Users    map[string]User
	Groups   map[string]Group
	Units    map[string]Unit
}

// Add records the differences between two readings.
func (c *Changes) Add(before, after Facts) {
	for _, d := range Compare(before, after) {
		c.Keys = append(c.Keys, d.Key)
		switch d.Kind {
		case KindPackage:
			remember(&c.Packages, before.Packages, d.Name)
		case KindUser:
			remember(&c.Users, before.Users, d.Name)
		case KindGroup:
			remember(&c.Groups, before.Groups, d.Name)
		case KindUnit:
			remember(&c.Units, before.Units, d.Name)
		}
	}
	slices.SortFunc(c.Keys, compareKeys)
	c.Keys = slices.Compact(c.Keys)
}

func remember[Fact any](earlier *map[string]Fact, before map[string]Fact, name string) {
	if *earlier == nil {
		*earlier = map[string]Fact{}
	}
	(*earlier)[name] = before[name]
}

// Names returns the names of the changed facts of one kind, sorted.
func (c Changes) Names(kind Kind) []string {
	var names []string
	for _, key := range c.Keys {
		if key.Kind == kind {
			names = append(names, key.Name)
		}
	}
	return names
}
