package postgres

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnErrorHasTheHintOfTheServer(t *testing.T) {
	s := startServer(t)
	change := func(use func(*Conn) error) error { return s.Change(t.Context(), 5432, Superuser, use) }
	const outdate = "UPDATE pg_database SET datcollversion = '1.0' WHERE datname = 'template1'"
	if err := change(func(c *Conn) error { return c.exec(outdate) }); err != nil {
		t.Fatal(err)
	}

	err := change(func(c *Conn) error { return c.PutDatabase("shop", Settings{Owner: Superuser, ConnectionLimit: -1}) })
	for _, part := range []string{
		"collation version mismatch", "version 1.0", "ALTER DATABASE template1 REFRESH COLLATION VERSION",
	} {
		if !strings.Contains(fmt.Sprint(err), part) {
			t.Errorf("the error lacks %q: %v", part, err)
		}
	}
}
