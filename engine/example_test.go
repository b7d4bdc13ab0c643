package engine_test

import (
	"context"
	"fmt"
	"io/fs"
	"log"

	"gyrum.ai/engine"
)

// This example prints what an apply would change on this machine. The repository has the complete
// program in examples/embed.
func Example() {
	var modules fs.FS // set this to plugins.Modules(), from the package gyrum.ai/plugins

	e, err := engine.Open(engine.Config{Catalog: "/srv/catalog", Host: "web-1", Plugins: modules})
	if err != nil {
		log.Print(err)
		return
	}
	defer e.Close()

	report, err := e.Check(context.Background(), engine.CheckOptions{})
	if err != nil {
		log.Print(err)
		return
	}
	for _, item := range report.Items {
		fmt.Println(item.Action.Verb, item.Resource.ID, item.Reason.Text)
	}
}
