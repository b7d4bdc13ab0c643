// Package findings writes the findings for a catalog as text, JSON, SARIF or GitHub workflow commands. It does not
// check anything itself.
//
//	err := findings.Write(os.Stdout, "text", root, found)
package findings

import (
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/words"
)

// Formats returns the names of the formats that Write supports.
func Formats() []string { return []string{"text", "json", "sarif", "github"} }

// Called checks the arguments and the format that a program was called with. It returns the catalog's folder, or in
// wrong a message about the first mistake.
func Called(args []string, format string) (root, wrong string) {
	switch {
	case len(args) > 1:
		return "", fmt.Sprintf("one catalog at a time, not also %q", args[1])
	case len(args) == 1 && args[0] == "":
		return "", "the catalog's name is empty; name its directory, or leave it out for the working directory"
	case !slices.Contains(Formats(), format):
		return "", fmt.Sprintf("-format %s: choose one of %s", format, strings.Join(Formats(), ", "))
	case len(args) == 1:
		return args[0], ""
	}
	return ".", ""
}

// Write writes findings in a format. File names begin with root, which is the catalog's folder as the user wrote it, so
// that an editor can open them. If there are no findings, the formats text and github write nothing, and the formats
// json and sarif write a document with an empty list. A SARIF log also lists the given rules, or the rules of
// validation if none are given.
func Write(w io.Writer, format, root string, fs []catalog.Finding, rules ...catalog.Rule) error {
	switch format {
	case "text":
		return text(w, root, fs)
	case "json":
		return writeJSON(w, document(root, fs))
	case "sarif":
		return writeJSON(w, sarif(root, fs, rules))
	case "github":
		return github(w, root, fs)
	}
	return fmt.Errorf("%q is not an output format; choose one of %s", format, strings.Join(Formats(), ", "))
}

// Concern returns the sentence that a host's manifests have mistakes.
func Concern(catalog string, mistakes int, host string) string {
	verb := "concern"
	if mistakes == 1 {
		verb = "concerns"
	}
	return fmt.Sprintf("the catalog %s has %s that %s host %s", catalog, words.Count(mistakes, "error"), verb, host)
}

// text writes each finding as "file:line:column: rule: message". The hint follows on a line of its own.
func text(w io.Writer, root string, fs []catalog.Finding) error {
	var b strings.Builder
	for _, f := range fs {
		hint := f.Hint
		f.Hint, f.Pos.File = "", file(root, f)
		b.WriteString(words.Printable(f.String()) + "\n")
		if hint != "" {
			b.WriteString("    " + words.Printable(hint) + "\n")
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// finding is a finding as it is written in JSON.
type finding struct {
	File     string `json:"file"`
	Line     int    `json:"line,omitempty"`
	Column   int    `json:"column,omitempty"`
	Path     string `json:"path,omitempty"`
	Rule     string `json:"rule"`
	Severity string `json:"severity"`
	Message  string `json:"message"`
	Hint     string `json:"hint,omitempty"`
}

func document(root string, fs []catalog.Finding) any {
	out := make([]finding, 0, len(fs))
	for _, f := range fs {
		out = append(out, finding{file(root, f), f.Pos.Line, f.Pos.Column, f.Path, f.Rule, f.Severity, f.Message, f.Hint})
	}
	return map[string]any{"findings": out}
}

// github writes workflow commands. GitHub shows them beside the lines that they name
// (docs.github.com/actions/reference/workflow-commands).
func github(w io.Writer, root string, fs []catalog.Finding) error {
	var b strings.Builder
	property := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
	data := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	for _, f := range fs {
		level := "error"
		if f.Severity == catalog.SeverityWarn {
			level = "warning"
		}
		fmt.Fprintf(&b, "::%s file=%s", level, property.Replace(file(root, f)))
		if f.Pos.Line > 0 {
			fmt.Fprintf(&b, ",line=%d", f.Pos.Line)
		}
		if f.Pos.Column > 0 {
			fmt.Fprintf(&b, ",col=%d", f.Pos.Column)
		}
		fmt.Fprintf(&b, ",title=%s::%s\n", property.Replace(f.Rule), data.Replace(whole(f)))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// whole returns the message and the hint of a finding as one text.
func whole(f catalog.Finding) string {
	if f.Hint == "" {
		return f.Message
	}
	return f.Message + "; " + f.Hint
}

// file returns the path of a finding's file, beginning with the catalog's folder.
func file(root string, f catalog.Finding) string {
	return filepath.ToSlash(filepath.Join(root, f.Pos.File))
}

func writeJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(v)
}
