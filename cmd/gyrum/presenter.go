package main

import (
	"fmt"

	"gyrum.ai/app/ui/text"
)

// presenter is what a command needs to show its result.
type presenter interface {
	// present prints a document as JSON, or what asText returns if the user wants text.
	present(document any, asText func(text.Style) string)
}

func (p *program) present(document any, asText func(text.Style) string) {
	p.print(document, func() { fmt.Fprint(p.out, asText(p.style())) })
}
