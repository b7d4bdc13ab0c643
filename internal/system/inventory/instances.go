package inventory

import "strings"

// Instance is something that a live type has listed, such as a database.
type Instance struct {
	// Type and Name form the id of the resource that would declare it.
	Type, Name string
	// Server is the program of the server that holds it, if there is one.
	Server string
	// Properties has the same names for all instances of a type.
	Properties []Property
}

// Property is a field of an Instance. Its values are sorted. It has none if it is not set, and several only if it is a list.
type Property struct {
	Name   string
	Values []string
}

// ID returns the id of the resource that would declare the instance.
func (i Instance) ID() string { return i.Type + ":" + i.Name }

// Fields returns the attributes that are compared.
func (i Instance) Fields() []Field {
	var fields []Field
	for _, p := range i.Properties {
		fields = append(fields, field(p.Name, strings.Join(p.Values, "; ")))
	}
	return fields
}

func (q *query) readInstances() {
	q.facts.Instances = nil
	if q.ListInstances == nil {
		return
	}
	instances, unknown := q.ListInstances(q.ctx)
	q.facts.Instances = instances
	q.facts.Unknown = MergeUnknown(q.facts.Unknown, unknown)
}
