package postgres

import "context"

// Inventory is what was added to a new cluster, and its first superuser.
type Inventory struct {
	Roles     []ListedRole
	Databases []ListedDatabase
	// Parameters names what ALTER SYSTEM has set, and Tablespaces the added tablespaces.
	Parameters, Tablespaces []string
}

// ListedRole is a role with its name.
type ListedRole struct {
	Name string
	// Bootstrap is set for the superuser that initdb created.
	Bootstrap bool
	*Role
}

// ListedDatabase is a database with a summary of its contents.
type ListedDatabase struct {
	Name string
	// ACL has the privileges on the database itself, and is empty for the defaults.
	Collate, CType, ACL string
	*Database
	Contents
}

// Contents summarizes a database. Objects counts its own relations, functions and schemas.
type Contents struct {
	Extensions []string
	Objects    int
	Bytes      int64
	// Configured is set if it has settings from ALTER DATABASE SET.
	Configured bool
}

// Objects that initdb creates have ids below 16384.
const (
	inventoryQuery = `
SELECT json_build_object(
  'roles', (SELECT json_agg(json_build_object('name', rolname, 'bootstrap', oid = 10) ORDER BY oid) FROM pg_authid WHERE oid >= 16384 OR oid = 10),
  'databases', (SELECT json_agg(json_build_object('name', datname, 'collate', datcollate, 'ctype', datctype, 'acl', datacl::text) ORDER BY datname)
    FROM pg_database WHERE datname NOT IN ('template0', 'template1')),
  'parameters', ARRAY(SELECT DISTINCT name FROM pg_file_settings WHERE sourcefile LIKE '%/postgresql.auto.conf' ORDER BY 1),
  'tablespaces', ARRAY(SELECT spcname FROM pg_tablespace WHERE oid >= 16384 ORDER BY 1))`
	contentsQuery = `
SELECT json_build_object(
  'extensions', ARRAY(SELECT extname FROM pg_extension WHERE oid >= 16384 ORDER BY oid),
  'objects', (SELECT count(*) FROM (SELECT oid FROM pg_class UNION ALL SELECT oid FROM pg_proc UNION ALL SELECT oid FROM pg_namespace WHERE nspname !~ '^pg_') o
    WHERE oid >= 16384 AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = o.oid AND deptype = 'e')),
  'bytes', pg_database_size(current_database()),
  'configured', EXISTS (SELECT FROM pg_db_role_setting s JOIN pg_database d ON d.oid = s.setdatabase WHERE setrole = 0 AND datname = current_database()))`
)

// List returns the inventory of a server.
func (s Server) List(ctx context.Context, port int) (all Inventory, err error) {
	ctx, cancel := context.WithTimeout(ctx, 6*ReadTimeout)
	defer cancel()
	version, err := s.firstSession(ctx, port, Superuser, func(c *Conn) error {
		err := c.query(&all, inventoryQuery)
		for i := 0; i < len(all.Roles) && err == nil; i++ {
			all.Roles[i].Role, err = c.Role(all.Roles[i].Name)
		}
		for i := 0; i < len(all.Databases) && err == nil; i++ {
			all.Databases[i].Database, err = c.Database(all.Databases[i].Name, Settings{})
		}
		return err
	})
	for i := 0; i < len(all.Databases) && err == nil; i++ {
		if d := &all.Databases[i]; d.Database != nil && d.AllowConnections && !d.Invalid() {
			err = s.session(ctx, port, d.Name, false, version, func(c *Conn) error { return c.query(&d.Contents, contentsQuery) })
		}
	}
	return all, err
}
