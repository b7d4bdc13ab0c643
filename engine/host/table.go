package host

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"gyrum.ai/internal/system/confine"
)

// Side is the half of the capabilities that one belongs to.
type Side string

// The two sides. They are also the names of the modules that a plugin imports, after "gyrum:".
const (
	Read  Side = "read"
	Write Side = "write"
)

// Capability is one question to the host or one effect on it. Its row is in a []Capability next to its handler. To
// add a capability, write the row and the handler and run go run ./tools/guestgen: it adds the row to the table and
// writes the functions that plugins call.
type Capability struct {
	// Name is the name that a plugin imports.
	Name string
	Side Side
	// Keys are the names in the request whose values are limited by the resource's scope. A question that reaches
	// nothing on the host has none. If the request has an id too, the handler checks that the id belongs to the same
	// path or name.
	Keys []string
	// Requires is what a resource must declare before its plugin can use the capability. Every effect needs a
	// requirement, unless it can only do what the resource itself declares.
	Requires Requirement
	// Param is the parameter that an action has if it uses the effect. If gyrum.lock does not grant the effect, only these actions
	// are blocked. Without Param, all actions on resources that meet Requires are.
	Param string
	// DependsOn names the declared fields that the reply depends on. It is needed for a question with an id in its
	// request. A recorded reply is reused only if these fields have the same values. The name * stands for all fields.
	DependsOn []string
	// Live marks a query about the running kernel or a server. An image defers the types that are granted one.
	Live bool
	// privilege is what a check needs for the query, besides reading files. guestgen lists it for Engine.Privileges.
	privilege confine.Extra
	// Doc completes a sentence that begins with the capability's name. Plugin authors read it in the comment of the
	// function that they call.
	Doc string
	// Handler answers the requests. The functions ask, do and joint turn a method into a handler.
	Handler Handler
}

// Requirement is a field that a resource must declare with one value. It keeps a plugin from removing a file that is
// declared present, or from stopping a unit that is declared started. Every resource meets the zero Requirement.
type Requirement struct {
	// Field is the declared field. Value is the JSON value that it must have.
	Field, Value string
	// Explicit means that a resource without the field does not meet the requirement. By default it does.
	Explicit bool
	// Or is another field. If the resource does not declare Field, it is enough that it declares this one.
	Or string
}

var (
	declaredPresent = Requirement{Field: "state", Value: `"present"`}
	declaredAbsent  = Requirement{Field: "state", Value: `"absent"`, Explicit: true}
)

// Handler answers the requests of one capability.
type Handler struct {
	ask func(ctx context.Context, r *Reader, request []byte) ([]byte, error)
	do  func(ctx context.Context, w *Writer, request []byte) ([]byte, error)
	// joint is set if the effect can wait for the others of its group.
	joint bool
}

// ask returns the handler of a question. The handler decodes the request and turns a fault into an error reply. Any
// other error means that the plugin sent an invalid request.
func ask[Request, Reply any](answer func(r *Reader, ctx context.Context, q Request) (Reply, error)) Handler {
	return Handler{ask: func(ctx context.Context, r *Reader, request []byte) ([]byte, error) {
		return handle(r, request, func(q Request) (Reply, error) { return answer(r, ctx, q) })
	}}
}

// do returns the handler of an effect, as ask does for a question.
func do[Request, Reply any](perform func(w *Writer, ctx context.Context, q Request) (Reply, error)) Handler {
	return Handler{do: func(ctx context.Context, w *Writer, request []byte) ([]byte, error) {
		return handle(w.r, request, func(q Request) (Reply, error) { return perform(w, ctx, q) })
	}}
}

// joint is like do, for an effect that a Group performs together with others. perform must add the effect to the group of the
// request and do nothing after that.
func joint[Request, Reply any](perform func(w *Writer, ctx context.Context, q Request) (Reply, error)) Handler {
	h := do(perform)
	h.joint = true
	return h
}

func handle[Request, Reply any](r *Reader, request []byte, answer func(Request) (Reply, error)) ([]byte, error) {
	var q Request
	if err := decode(request, &q); err != nil {
		return nil, err
	}
	reply, err := answer(q)
	return encode(reply, r.concealed(err))
}

var byName = sync.OnceValue(func() map[string]*Capability {
	m := map[string]*Capability{}
	for _, table := range tables {
		for i := range table {
			m[table[i].Name] = &table[i]
		}
	}
	return m
})

// Find returns the capability with a name. If there is none, the result has an empty name.
func Find(name string) Capability {
	if c := byName()[name]; c != nil {
		return *c
	}
	return Capability{}
}

// Capabilities lists every capability: first the read side, then the write side, each sorted by name.
func Capabilities() []Capability {
	return slices.SortedFunc(slices.Values(slices.Concat(tables...)), func(a, b Capability) int {
		return cmp.Or(cmp.Compare(a.Side, b.Side), cmp.Compare(a.Name, b.Name))
	})
}
