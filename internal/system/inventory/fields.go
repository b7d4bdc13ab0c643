package inventory

import (
	"fmt"
	"strings"
)

// Kind is the type of a fact, as reports name it.
type Kind string

// The kinds of facts.
const (
	KindHost             Kind = "host"
	KindPackage          Kind = "package"
	KindUser             Kind = "user"
	KindGroup            Kind = "group"
	KindMembership       Kind = "membership"
	KindAccountFile      Kind = "file"
	KindUnit             Kind = "unit"
	KindPort             Kind = "port"
	KindFirewall         Kind = "firewall"
	KindPostgresRole     Kind = "postgres_role"
	KindPostgresDatabase Kind = "postgres_database"
)

// Key identifies a fact.
type Key struct {
	Kind Kind
	Name string
}

// String returns the key for people, such as "package nginx".
func (k Key) String() string { return string(k.Kind) + " " + k.Name }

// Field is an attribute of a fact, as comparisons see and print it. To decide anything else, use the fact's struct.
type Field struct {
	Name, Value string
	// Secret is set if reports may not print the value.
	Secret bool
}

// The names of the fields that some comparisons excuse.
const (
	FieldID     = "id"
	FieldManual = "manual"
	FieldRules  = "rules"
	FieldState  = "state"
)

func field(name string, value any) Field { return Field{Name: name, Value: fmt.Sprint(value)} }

// Fields returns the attributes that a comparison looks at.
func (p Package) Fields() []Field {
	return []Field{field("hold", p.Held), field(FieldManual, p.Manual), field("status", p.Status), field("version", p.Version)}
}

// Fields returns the attributes that a comparison looks at.
func (u User) Fields() []Field {
	return []Field{
		field("aging", u.Aging),
		field("comment", u.Comment),
		field("expires", u.Expires.Date()),
		field("group", u.Group),
		field("home", u.Home),
		field(FieldID, u.UID),
		{Name: "password", Value: u.Hash, Secret: true},
		field("password expired", u.PasswordExpired),
		field("shell", u.Shell),
	}
}

// Fields returns the attributes that a comparison looks at.
func (g Group) Fields() []Field { return []Field{field(FieldID, g.GID)} }

// Fields returns no attributes, since a membership only exists or not.
func (Membership) Fields() []Field { return nil }

// Fields returns the attributes that a comparison looks at.
func (a FileAccess) Fields() []Field {
	return []Field{field("extended attributes", a.Xattrs), field("group", a.Group), field("mode", a.Mode), field("owner", a.Owner)}
}

// Fields returns the attributes that a comparison looks at.
func (u Unit) Fields() []Field { return []Field{field("boot", u.Boot), field(FieldState, u.State)} }

// Fields returns the attributes that a comparison looks at.
func (p Port) Fields() []Field { return []Field{field("addresses", strings.Join(p.Addresses, " "))} }

// Fields returns the attributes that a comparison looks at.
func (r PostgresRole) Fields() []Field {
	return []Field{
		field("bypassrls", r.BypassRLS),
		field("connection_limit", r.ConnectionLimit),
		field("createdb", r.CreateDB),
		field("createrole", r.CreateRole),
		field("expires", r.Expires),
		field("has_password", r.HasPassword),
		field("inherit", r.Inherit),
		field("login", r.Login),
		field("member_of", "{"+strings.Join(r.MemberOf, ",")+"}"),
		field("replication", r.Replication),
		field("superuser", r.Superuser),
	}
}

// Fields returns the attributes that a comparison looks at.
func (d PostgresDatabase) Fields() []Field {
	return []Field{
		field("connection_limit", d.ConnectionLimit),
		field("encoding", d.Encoding),
		field("extensions", strings.Join(d.Extensions, " ")),
		field("lc_collate", d.Collate),
		field("lc_ctype", d.CType),
		field("owner", d.Owner),
		field("privileges", d.Privileges),
	}
}
