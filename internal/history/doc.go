// Package history has the terms that undo and pruning share. These are the kind of each built-in
// type, and the roles of the temporary catalogs that take a run back.
package history
