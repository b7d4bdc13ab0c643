package postgres

import (
	"errors"
	"fmt"
	"strings"
)

// Settings are the properties of a database, with the names that they have in a manifest.
type Settings struct {
	Owner            string `json:"owner"`
	AllowConnections bool   `json:"allow_connections"`
	ConnectionLimit  int    `json:"connection_limit"`
	Encoding         string `json:"encoding"`
	Locale           string `json:"locale"`
}

// Database is a database as the server has it.
type Database struct {
	Settings
	// OwnerConnects reports whether the owner has the CONNECT privilege.
	OwnerConnects bool `json:"owner_connects"`
	// Provider is icu or builtin, or "" for libc. If it is set, ProviderLocale decides the order in place of LC_COLLATE.
	Provider       string `json:"provider"`
	ProviderLocale string `json:"provider_locale"`
	// ReadOnly reports whether the owner's transactions are read-only by default.
	ReadOnly bool `json:"read_only"`
}

// Invalid reports whether an interrupted DROP DATABASE left the database unusable.
func (d *Database) Invalid() bool { return d.ConnectionLimit == -2 }

const databaseQuery = `
SELECT json_build_object(
  'owner', pg_get_userbyid(datdba), 'allow_connections', datallowconn, 'connection_limit', datconnlimit,
  'encoding', CASE WHEN encoding = pg_char_to_encoding($2) THEN $2 ELSE pg_encoding_to_char(encoding) END,
  'locale', CASE WHEN datcollate = datctype THEN datcollate::text ELSE datcollate || '/' || datctype END,
  'provider', CASE to_jsonb(d) ->> 'datlocprovider' WHEN 'i' THEN 'icu' WHEN 'b' THEN 'builtin' END,
  'provider_locale', coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale'),
  'read_only', coalesce(
    (SELECT split_part(setting, '=', 2)::boolean FROM pg_db_role_setting, unnest(setconfig) setting
      WHERE setrole IN (0, datdba) AND setdatabase IN (0, d.oid) AND setting LIKE 'default\_transaction\_read\_only=%'
      ORDER BY setrole DESC, setdatabase DESC LIMIT 1),
    (SELECT setting::boolean FROM pg_file_settings WHERE name = 'default_transaction_read_only' AND error IS NULL ORDER BY seqno DESC LIMIT 1)),
  'owner_connects', has_database_privilege(datdba, oid, 'CONNECT'))
FROM pg_database d WHERE datname = $1`

// Database returns a database, or nil if it does not exist. An encoding or locale that equals the wanted one is spelled like it.
func (c *Conn) Database(name string, want Settings) (d *Database, err error) {
	err = c.query(&d, databaseQuery, name, want.Encoding)
	fold := strings.NewReplacer("-", "", "POSIX", "C").Replace
	switch {
	case d == nil:
	case d.Provider == "icu" || d.Provider != "" && !strings.EqualFold(fold(d.Locale), fold(d.ProviderLocale)):
		d.Locale = d.Provider + " " + d.ProviderLocale
	case strings.EqualFold(fold(d.Locale), fold(want.Locale)):
		d.Locale = want.Locale
	}
	return d, err
}

// PutDatabase creates a database, or alters its owner and who may connect.
func (c *Conn) PutDatabase(name string, want Settings) error {
	have, err := c.Database(name, want)
	if err != nil {
		return err
	}
	database, owner := "DATABASE "+identifier(name), identifier(want.Owner)
	options := fmt.Sprintf(" ALLOW_CONNECTIONS %t CONNECTION LIMIT %d", want.AllowConnections, want.ConnectionLimit)
	if have != nil {
		statements := []string{"BEGIN", "ALTER " + database + options, "ALTER " + database + " OWNER TO " + owner}
		if !have.OwnerConnects || have.Owner != want.Owner {
			statements = append(statements, "GRANT CONNECT ON "+database+" TO "+owner)
		}
		return c.exec(append(statements, "COMMIT")...)
	}
	if want.Encoding != "" {
		options += " ENCODING " + literal(want.Encoding)
	}
	if want.Locale != "" {
		options += " LOCALE " + literal(want.Locale)
		if c.version >= 15 { // the default is the template's provider
			options += " LOCALE_PROVIDER libc"
		}
	}
	if want.Encoding != "" || want.Locale != "" {
		options += " TEMPLATE template0"
	}
	err = c.exec("CREATE " + database + " OWNER " + owner + options)
	var refusal *Error
	if want.Locale != "" && errors.As(err, &refusal) && refusal.State == unknownLocale {
		return fmt.Errorf("%w; the server knows only the locales that existed when it started, so declare the locale, "+
			"and then restart PostgreSQL with systemctl restart postgresql", err)
	}
	return err
}

// unknownLocale is the SQLSTATE with which CREATE DATABASE rejects the name of a locale.
const unknownLocale = "42809"

// DropDatabase removes a database. The server refuses while it has sessions.
func (c *Conn) DropDatabase(name string) error {
	return c.exec("DROP DATABASE IF EXISTS " + identifier(name))
}

// MissingExtensions returns those of the extensions that the session's database lacks.
func (c *Conn) MissingExtensions(names []string) ([]string, error) {
	return c.missing(`SELECT to_json(true) FROM pg_extension WHERE extname = $1`, names)
}

// UnavailableExtensions returns those of the extensions whose files are not installed.
func (c *Conn) UnavailableExtensions(names []string) ([]string, error) {
	return c.missing(`SELECT to_json(true) FROM pg_available_extensions WHERE name = $1`, names)
}

// shadowQuery finds a function or operator of an ordinary role that an extension's script could call by mistake, as the superuser.
// A trusted extension adds no risk, because the database's owner can run its script anyway. SQL cannot call a trigger function.
const shadowQuery = `
SELECT to_json(n.nspname || '.' || o.name)
FROM pg_available_extensions e
JOIN pg_available_extension_versions v ON v.name = e.name AND v.version = e.default_version
JOIN pg_namespace n ON n.nspname = coalesce(v.schema, 'public')
  OR n.oid IN (SELECT extnamespace FROM pg_extension WHERE extname = ANY (v.requires))
JOIN (SELECT proname, pronamespace, proowner FROM pg_proc WHERE prorettype <> 'trigger'::regtype
  UNION ALL SELECT oprname, oprnamespace, oprowner FROM pg_operator) o (name, namespace, owner) ON o.namespace = n.oid
JOIN pg_authid a ON a.oid = o.owner
WHERE e.name = $1 AND NOT (v.trusted AND v.superuser) AND NOT a.rolsuper LIMIT 1`

// CreateExtensions creates the missing extensions in the session's database, in the given order.
func (c *Conn) CreateExtensions(names []string) error {
	missing, err := c.MissingExtensions(names)
	if err != nil {
		return err
	}
	for _, name := range missing {
		var shadow string
		if err := c.query(&shadow, shadowQuery, name); err != nil {
			return err
		}
		if shadow != "" {
			return fmt.Errorf("the script of the extension %s would run as superuser next to %s, which an ordinary role owns; "+
				"review that schema and run CREATE EXTENSION yourself", name, shadow)
		}
		if err := c.exec("BEGIN", "SET LOCAL search_path = public", "CREATE EXTENSION IF NOT EXISTS "+identifier(name), "COMMIT"); err != nil {
			return fmt.Errorf("extension %s: %w", name, err)
		}
	}
	return nil
}
