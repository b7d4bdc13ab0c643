// Package overrides finds the declarations that have no effect because another line or file wins:
// in pg_hba.conf, in layered INI files, in shell and environment files, and in apt's sources.
package overrides
