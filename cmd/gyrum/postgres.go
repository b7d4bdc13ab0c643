package main

import (
	"context"
	"fmt"
	"os"

	"gyrum.ai/engine/host"
)

// servePostgres answers one query and exits if gyrum-postgres@.service started this process.
func servePostgres() {
	if len(os.Args) != 2 || os.Args[1] != "serve-postgres-query" {
		return
	}
	if err := host.ServePostgres(context.Background(), os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}
