package postgres

import "gyrum.ai/internal/util/advice"

const clientsQuery = `
SELECT to_json(ARRAY(SELECT DISTINCT format('%s from %s', coalesce(nullif(application_name, ''), usename), coalesce(host(client_addr), 'this host'))
  FROM pg_stat_activity WHERE (usename = $1::text OR datname = $2::text) AND pid <> pg_backend_pid()
    AND backend_type IN ('client backend', 'walsender') AND application_name <> current_setting('application_name') ORDER BY 1))`

// clients describes the sessions of a role or in a database, without gyrum's own.
func (c *Conn) clients(role, database string) (all []string, err error) {
	err = c.query(&all, clientsQuery, role, database)
	return all, err
}

// clientsWarning returns the warning about a removal that takes something from connected clients, or "".
func clientsWarning(clients []string) string {
	if len(clients) == 0 {
		return ""
	}
	return "connected clients use it: " + advice.Some(clients, 5) + "; stop or reconfigure them first"
}
