package postgres

import (
	"context"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/livestate"
)

type declaredPostgresRole struct {
	postgresObject
	Attributes
}

// RoleReply is a PostgreSQL role, without its password verifier.
type RoleReply struct {
	// Running reports whether the server runs. Otherwise nothing is known about the role.
	Running bool `json:"running"`
	// Standby reports whether the server is a replica, which cannot be changed.
	Standby bool `json:"standby,omitempty"`
	// Exists reports whether the server has the role.
	Exists          bool   `json:"exists"`
	Login           bool   `json:"login"`
	Superuser       bool   `json:"superuser"`
	CreateDB        bool   `json:"createdb"`
	CreateRole      bool   `json:"createrole"`
	Replication     bool   `json:"replication"`
	BypassRLS       bool   `json:"bypassrls"`
	Inherit         bool   `json:"inherit"`
	ConnectionLimit int    `json:"connection_limit"`
	Expires         string `json:"expires,omitempty"`
	// MemberOf lists the roles that it is a direct member of, sorted.
	MemberOf []string `json:"member_of,omitempty"`
	// Password is match or differs for a declared password, and present if a role that is declared absent has one.
	Password string `json:"password,omitempty"`
	// Unresolved says why the declared password cannot be used.
	Unresolved string `json:"unresolved,omitempty"`
	// MissingRoles lists the roles in the declared member_of that do not exist.
	MissingRoles []string `json:"missing_roles,omitempty"`
	// UsedIn lists the databases that depend on a role that is declared absent.
	UsedIn []string `json:"used_in,omitempty"`
	// Revokers lists the resources that revoke privileges of a role that is declared absent.
	Revokers []string `json:"revokers,omitempty"`
	// Members lists the members of a role that is declared absent.
	Members []string `json:"members,omitempty"`
	// Configured reports whether a role that is declared absent has settings from ALTER ROLE SET.
	Configured bool `json:"configured,omitempty"`
	// Dependents lists the roles with a membership that this one granted, and that prevents a revocation or the drop.
	Dependents []string `json:"dependents,omitempty"`
	// Warning describes an option of a membership that the resource cannot declare, or the sessions of a role that is declared absent.
	Warning string `json:"warning,omitempty"`
}

// RoleState reads a resource's role.
func RoleState(ctx context.Context, r Host, res *drift.Resource) (RoleReply, error) {
	var d declaredPostgresRole
	var reply RoleReply
	if err := livestate.Decode(res, &d); err != nil {
		return reply, err
	}
	password, unresolved := postgresPassword(ctx, r, res)
	a, err := readPostgres(ctx, r, Query{Port: d.Port, Role: d.Name, Roles: d.MemberOf, Removing: d.State == "absent"})
	verifier := ""
	if a.Role != nil {
		verifier = a.Role.Verifier
	}
	if unresolved != nil {
		if unknown := r.CheckVerifier(ctx, res, verifier, unresolved); unknown != nil {
			reply.Unresolved = unknown.Error()
		} else {
			password = verifier
		}
	}
	if err == nil && !a.Running && d.State == "absent" {
		// An undo or a cleanup removes the server after its roles. Without one, reply as a server without the role does.
		servers, err := r.Glob(Programs)
		return RoleReply{Running: err == nil && len(servers) == 0}, err
	}
	role := a.Role
	reply.Standby = a.Standby
	if reply.Running, reply.MissingRoles = a.Running, a.MissingRoles; err != nil || role == nil {
		return reply, err
	}
	reply.Exists, reply.Login, reply.Superuser, reply.Inherit = true, role.Login, role.Superuser, role.Inherit
	reply.CreateDB, reply.CreateRole, reply.Replication, reply.BypassRLS = role.CreateDB, role.CreateRole, role.Replication, role.BypassRLS
	reply.ConnectionLimit, reply.Expires, reply.MemberOf = role.ConnectionLimit, role.Expires, role.MemberOf
	if password != "" {
		reply.Password = map[bool]string{true: "match", false: "differs"}[role.HasPassword(password)]
	}
	if reply.Password == "match" {
		r.RecordVerifier(ctx, res, verifier)
	}
	dependents := role.Granted
	if d.State != "absent" {
		dependents, reply.Warning = role.Dependents(d.MemberOf), role.Unmanaged(d.Attributes)
	} else if reply.UsedIn, reply.Members, reply.Configured = role.UsedIn, role.Members, role.Configured; role.Verifier != "" {
		reply.Password = "present"
	}
	if d.State == "absent" {
		reply.Warning = clientsWarning(a.Clients)
	}
	if len(reply.UsedIn) > 0 {
		reply.Revokers = revokers(r, d.Name)
	}
	for _, m := range dependents {
		if !slices.Contains(reply.Dependents, m.Member) {
			reply.Dependents = append(reply.Dependents, m.Member)
		}
	}
	return reply, nil
}

// postgresPassword returns the declared password, or "" if it is unmanaged.
func postgresPassword(ctx context.Context, r Host, res *drift.Resource) (string, error) {
	ref, declared := res.Secrets["password"]
	if !declared || res.Text("state") == "absent" {
		return "", nil
	}
	value, err := r.Secret(ctx, ref)
	if err != nil {
		return "", err
	}
	if err := CheckPassword(value.Variable()); err != nil {
		return "", fault.New(fault.SecretUnresolved, "secret %s: %v", ref, err)
	}
	return value.Variable(), nil
}

// WriteRole creates or alters a resource's role.
func WriteRole(ctx context.Context, w Writer, res *drift.Resource) error {
	var d declaredPostgresRole
	if err := livestate.Decode(res, &d); err != nil {
		return err
	}
	password, err := postgresPassword(ctx, w, res)
	if err != nil {
		return err
	}
	return w.Record(res, "postgres_role_write", func() error {
		return changePostgres(ctx, w, d.Port, Superuser, func(c *Conn) error { return c.PutRole(d.Name, d.Attributes, password) })
	})
}

// RemoveRole drops a resource's role.
func RemoveRole(ctx context.Context, w Writer, res *drift.Resource) error {
	var d postgresObject
	if err := livestate.Decode(res, &d); err != nil {
		return err
	}
	return w.Record(res, "postgres_role_drop", func() error {
		return changePostgres(ctx, w, d.Port, Superuser, func(c *Conn) error { return c.DropRole(d.Name) })
	})
}
