package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"gyrum.ai/app/ui/term"
	"gyrum.ai/app/ui/terminal"
	"gyrum.ai/app/ui/text"
)

// output is standard output or standard error. Everything that the program prints goes through its filter, because any name,
// file, tape or record can contain characters that control a terminal.
//
// It keeps the first error, so that the command can finish and the exit code still shows that data was lost. It is no error if
// the reader of a pipe exits (EPIPE).
type output struct {
	f      *os.File
	filter terminal.Filter
	err    error
}

// Write always reports success. failed returns the error.
func (o *output) Write(b []byte) (int, error) {
	if o.err == nil {
		_, o.err = o.f.Write(o.filter.Safe(b))
	}
	return len(b), nil
}

// verbatim writes the content of a file. Only a terminal gets it through the filter.
func (o *output) verbatim(content []byte) {
	if term.IsTerminal(o.f) {
		o.filter.Tabs = true
		content = o.filter.Safe(content)
	}
	if o.err == nil {
		_, o.err = o.f.Write(content)
	}
}

// wrapped returns a message that is broken between words, if it goes to a terminal.
func (o *output) wrapped(message string) string {
	return text.Style{Width: term.Width(o.f)}.Wrapped(message)
}

// failed returns the error that lost data. It is nil if the reader of a pipe had exited.
func (o *output) failed() error {
	if o.err == nil || errors.Is(o.err, syscall.EPIPE) {
		return nil
	}
	return o.err
}

// json prints a value as one line. An error is kept in p.out.
func (p *program) json(v any) {
	enc := json.NewEncoder(p.out)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil && p.out.err == nil {
		p.out.err = err
	}
}

// print prints a result as JSON, or calls asText if the user wants text.
func (p *program) print(v any, asText func()) {
	if p.flags.format.value == formatJSON {
		p.json(v)
		return
	}
	asText()
}

// list prints a title and some lines to standard error, unless there are none.
func (p *program) list(title string, lines []string) {
	if len(lines) > 0 {
		fmt.Fprintf(p.err, "%s\n  %s\n", p.err.wrapped(title), strings.Join(lines, "\n  "))
	}
}
