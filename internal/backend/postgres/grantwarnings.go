package postgres

import (
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
)

// The reason codes for a grant that certainly is of no use, and for all other differences between
// what a role holds and what it can do.
const (
	reasonUnusable = "grant-unusable"
	reasonIndirect = "privileges-indirect"
)

// warning returns why the role can do more or less than the declaration suggests. A problem comes
// before a note. The text is empty if there is neither.
func (d *DeclaredGrant) warning(r Host, res *drift.Resource, p *Privileges) drift.Reason {
	if d.Previous != "" {
		return drift.Reason{}
	}

	less := d.shortfall(r, res, p)
	more := d.surplus(p)
	if less.Code == reasonUnusable || more == "" {
		return less
	}
	return drift.Reason{Code: reasonIndirect, Text: more}
}

// surplus returns what the role can do beyond the declaration, or "".
func (d *DeclaredGrant) surplus(p *Privileges) string {
	if !d.OnlyDeclared && d.State != "absent" {
		return ""
	}

	named := d.named(p)
	denied := without(p.All, named)
	if d.State == "absent" {
		denied = named
	}
	left := slices.Concat(p.Columns, p.Usable)
	if d.State == "absent" || len(named) == 0 {
		left = slices.Concat(left, p.Effective)
	}

	left = without(denied, without(denied, left))
	later := without(denied, without(denied, p.Everywhere))
	switch {
	case len(left) > 0:
		return "the role still has " + strings.Join(left, ", ") +
			": on columns, through PUBLIC or a membership, or as an owner or superuser"
	case len(later) > 0:
		return "the role gets " + strings.Join(later, ", ") + " on new " + d.Objects +
			" from default privileges for all schemas or for PUBLIC; \\ddp in psql lists them"
	}
	return ""
}

// shortfall returns why the role cannot use the declared privileges.
func (d *DeclaredGrant) shortfall(r Host, res *drift.Resource, p *Privileges) drift.Reason {
	named := d.named(p)
	why := drift.Reason{Code: reasonUnusable}
	needed := ""
	switch {
	case d.State == "absent" || len(named) == 0:
		return drift.Reason{}
	case d.Objects != "database" && p.Barred:
		why.Text = "the role cannot use them without CONNECT on the database; " +
			"add a grant with objects: database and privileges: [CONNECT]"
		needed = "database"
	case d.inSchema() && !p.Reaches:
		why.Text = "the role cannot use them without USAGE on the schema; " +
			"add a grant with objects: schema and privileges: [USAGE]"
		needed = "schema"
	case d.Objects == "schema" && slices.Contains(named, "CREATE") && !p.Reaches:
		why.Text = "the role cannot use the objects that it creates without USAGE on the schema; add that privilege"
	default:
		onTables := p.Lacks.ofTables(named)
		why.Text = cmp.Or(p.Lacks.ofSessions(named), onTables)
		if d.single() != "" && onTables != "" {
			why.Text = onTables
		} else {
			why.Code = reasonIndirect // the grant works on other tables, or in other sessions
		}
	}

	switch {
	case why.Text == "":
		return drift.Reason{}
	case p.Shared: // the members may have what the role lacks
		why.Code = reasonIndirect
	case needed != "" && d.hasSibling(r, res, needed):
		why.Code = drift.Overruled
	}
	return why
}

// hasSibling reports whether a resource declares the role's privileges on the database, or on the
// schema.
func (d *DeclaredGrant) hasSibling(r Host, res *drift.Resource, objects string) bool {
	return slices.ContainsFunc(r.Resources(), func(other *drift.Resource) bool {
		if other.Type != res.Type || other.Text("role") != d.Role || other.Text("objects") != objects {
			return false
		}
		o, err := declaredGrant(other)
		return err == nil && o.Port == d.Port && o.Database == d.Database &&
			(objects == "database" || o.Schema == d.Schema)
	})
}
