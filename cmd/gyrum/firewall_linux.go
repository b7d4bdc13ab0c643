package main

import (
	"context"
	"fmt"
	"os"

	"gyrum.ai/engine/host/system"
)

// serveFirewall answers one query and exits if gyrum-firewall@.service started this process.
func serveFirewall() {
	if len(os.Args) != 2 || os.Args[1] != "serve-firewall-query" {
		return
	}
	if err := system.ServeFirewall(context.Background(), os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}
