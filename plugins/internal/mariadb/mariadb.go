// Package mariadb has what the types for MariaDB share.
package mariadb

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
)

// Folds reports whether the output of a query says that the server stores the names of databases and tables in lower case.
func Folds(output string) bool {
	return slices.Contains(live.Split(output, "\n"), "lower_case_table_names=1")
}

// RefuseCapitals returns the observation for a name that such a server would change, and nil for any other. A check would otherwise take
// the database or the grant for missing, also right after an apply.
func RefuseCapitals(name string) *guest.Observation {
	for _, letter := range []byte(name) {
		if 'A' <= letter && letter <= 'Z' {
			o := guest.Unobservable(&guest.Error{Text: "the server has lower_case_table_names=1; write " + name + " in lower case"})
			return &o
		}
	}
	return nil
}
