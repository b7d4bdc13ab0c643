package inventory

import "strconv"

const defaultPostgresPort = 5432

// SetClusters replaces the PostgreSQL roles and databases by those of some clusters, and records the clusters that were not read.
func (f *Facts) SetClusters(clusters []Cluster) {
	f.markRead(Postgres)
	f.PostgresRoles = map[string]PostgresRole{}
	f.PostgresDatabases = map[string]PostgresDatabase{}
	for _, c := range clusters {
		if c.Err != nil {
			f.AddUnknown(Unknown{Part: Postgres, Source: c.Name, Detail: "PostgreSQL cluster " + c.Name + ": " + c.Err.Error()})
			continue
		}
		suffix := ""
		if len(clusters) > 1 && c.Port != defaultPostgresPort {
			suffix = "@" + strconv.Itoa(c.Port)
		}
		for _, role := range c.Roles {
			role.Cluster = c.Name
			f.PostgresRoles[role.Name+suffix] = role
		}
		for _, database := range c.Databases {
			database.Cluster = c.Name
			f.PostgresDatabases[database.Name+suffix] = database
		}
	}
}
