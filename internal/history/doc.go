// Package history says what an earlier run means to an undo or a prune: the kinds of the built-in
// types, and the roles of the temporary catalogs that take a run back.
package history
