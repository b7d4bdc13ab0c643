package host

import (
	"gyrum.ai/internal/backend/postgres"
	"gyrum.ai/internal/system/confine"
)

var grantCapabilities = []Capability{
	{
		Name: "postgres_grant", Side: Read, Live: true, privilege: confine.SetUser, Keys: []string{"id"}, Handler: ask(liveQuery(postgres.GrantState)),
		DependsOn: []string{"role", "database", "schema", "objects", "privileges", "future", "creators", "only_declared", "previous", "port", "state"},
		Doc:       "compares the privileges of the resource's role with those in the local PostgreSQL server",
	},
	{
		Name: "postgres_grant_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do(liveEffect(postgres.ChangeGrant)),
		Doc: "grants and revokes PostgreSQL privileges as the resource declares them",
	},
	{
		Name: "postgres_grant_revoke", Side: Write, Keys: []string{"id"}, Requires: declaredAbsent, Handler: do(liveEffect(postgres.ChangeGrant)),
		Doc: "revokes the PostgreSQL privileges that the resource declares absent",
	},
}
