// Command gyrum-link talks to a hub in the name of gyrum. It reads calls from its standard input and writes the answers to its standard
// output; package pipe describes them. It needs no files and no rights.
//
// With the argument fetch, it reads one URL and writes its content.
package main

import (
	"context"
	"fmt"
	"os"

	"gyrum.ai/app/fleet/download"
	"gyrum.ai/app/fleet/network"
	"gyrum.ai/app/protocol/pipe"
)

// version is set like the version of gyrum.
var version = "0.12.0"

func main() {
	if len(os.Args) == 2 && os.Args[1] == "--version" {
		fmt.Println(pipe.Program, version)
		return
	}
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, pipe.Program+":", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	if len(os.Args) == 2 && os.Args[1] == "fetch" {
		return download.Serve(ctx, os.Stdin, os.Stdout)
	}
	return pipe.Serve(ctx, os.Stdin, os.Stdout, func(event func(pipe.Event)) pipe.Network { return network.New(event) })
}
