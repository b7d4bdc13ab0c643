package drift

// This file has the kinds of live state that the trait makes can name. cue/plugin.cue
// describes their effects.

// The kinds.
const LiveKernel, LiveRuleset, LiveDatabaseRole, LiveDatabase = "kernel", "ruleset", "database_role", "database"

// LiveMount is a file system at a path, and DatabaseGrant the privileges of a role.
const LiveMount, LiveDatabaseGrant = "mount", "database_grant"

// LivePackageInput is something that a package reads while it is installed, and LivePermissions the
// access to a path beyond its mode.
const LivePackageInput, LivePermissions = "package_input", "permissions"

// LiveComposeProject is the containers of the Compose project in a directory.
const LiveComposeProject = "compose_project"
