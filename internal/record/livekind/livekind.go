// Package livekind has the kinds of live state that the trait makes can name. docs/plugins/reference.md describes their effects.
package livekind

// The kinds.
const Kernel, Ruleset, DatabaseRole, Database = "kernel", "ruleset", "database_role", "database"

// Mount is a file system at a path, and DatabaseGrant the privileges of a role.
const Mount, DatabaseGrant = "mount", "database_grant"

// PackageInput is something that a package reads while it is installed, and Permissions the access to a path beyond its mode.
const PackageInput, Permissions = "package_input", "permissions"

// ComposeProject is the containers of the Compose project in a directory.
const ComposeProject = "compose_project"
