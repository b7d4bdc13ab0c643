// Command schemagen generates files from the CUE definitions: the table with which engine/catalog validates files, the
// JSON schemas of role manifests and host records for editors, and the copies that programs embed.
//
//	go run ./tools/schemagen
//
// With -check it writes nothing. It then fails and names the files that are out of date.
package main

import (
	"gyrum.ai/app/evaluator/definitions"
	"gyrum.ai/tools/internal/generated"
)

func main() { generated.Main("schemagen", definitions.Generate) }
