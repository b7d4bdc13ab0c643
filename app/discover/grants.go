package discover

import (
	"context"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/postgres"
)

// grants has the privileges in a cluster, and the scopes in which they cannot be declared completely.
type grants struct {
	declared []postgres.DeclaredGrant
	partial  []postgres.Scope
}

func (c *cluster) readGrants(ctx context.Context, server postgres.Server) {
	for _, d := range c.Databases {
		if c.err == nil && d.Database != nil && d.AllowConnections && !d.Invalid() {
			declared, partial, err := server.Grants(ctx, c.port, d.Name)
			c.grants, c.err = grants{append(c.grants.declared, declared...), append(c.grants.partial, partial...)}, err
		}
	}
}

func grantID(s postgres.Scope) string {
	names := slices.DeleteFunc([]string{s.Database, s.Schema, s.Objects}, func(name string) bool { return name == "" })
	return "postgres_grant:" + s.Role + "#" + strings.Join(names, ".")
}

func (r Resource) grantID() string {
	return grantID(postgres.Scope{Role: r.Name(), Database: r.Text("database"), Schema: r.Text("schema"), Objects: r.Text("objects")})
}

// privileges declares the grants of PostgreSQL. Other schemas than public come with the data, so a blank host could not apply their grants.
func (p *proposal) privileges() {
	for _, c := range p.m.clusters {
		for _, d := range c.grants.declared {
			r, id := p.roleOfCluster(c), grantID(d.Scope)
			if d.Schema == "" || d.Schema == "public" {
				p.add(r, grantResource(d))
			} else if !p.has(id) {
				r.Omitted = append(r.Omitted, Omission{What: id, Reason: Skipped, Detail: "its schema must exist before an apply", Adopt: []string{id}})
			}
		}
		for _, s := range c.grants.partial {
			p.roleOfCluster(c).omit("some privileges of "+grantID(s), Unsupported, "they differ between objects, or have a grant option")
		}
	}
}

func grantResource(d postgres.DeclaredGrant) Resource {
	x := NewResource("postgres_grant", "role", d.Role)
	x.Set("database", d.Database)
	x.SetUnless("schema", d.Schema, "")
	x.Set("objects", d.Objects)
	x.Set("privileges", append([]string{}, d.Privileges...))
	x.SetUnless("future", d.Future, true)
	if d.Creators != nil {
		x.Set("creators", d.Creators)
	}
	x.SetUnless("only_declared", d.OnlyDeclared, true)
	x.SetUnless("port", d.Port, postgresPort)
	return x
}

func (p *proposal) takeGrant(name string) (*Role, []Resource, error) {
	for _, c := range p.m.clusters {
		for _, d := range c.grants.declared {
			if grantID(d.Scope) == "postgres_grant:"+name {
				return p.addPostgresRole(c, d.Role), []Resource{grantResource(d)}, nil
			}
		}
	}
	return nil, nil, p.m.notInPostgres("grant " + name + " (ROLE#DATABASE.SCHEMA.OBJECTS) with a privilege on all its objects")
}
