package reference

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Man returns the man page for one command in the language of man(7). The page has no date, so that the same program always
// generates the same page.
func Man(cmd *cobra.Command, version string) string {
	var b strings.Builder
	name := Name(cmd)
	fmt.Fprintf(&b, ".TH %q 1 \"\" %q \"gyrum manual\"\n", strings.ToUpper(name), "gyrum "+version)
	fmt.Fprintf(&b, ".SH NAME\n%s \\- %s\n", roff(name), roff(cmd.Short))
	fmt.Fprintf(&b, ".SH SYNOPSIS\n.B %s\n", roff(cmd.CommandPath()))
	if rest := strings.TrimPrefix(strings.TrimPrefix(cmd.UseLine(), cmd.CommandPath()), " "); rest != "" {
		fmt.Fprintf(&b, "%s\n", roff(rest))
	}
	if cmd.Long != "" {
		b.WriteString(".SH DESCRIPTION\n")
		paragraphs(&b, cmd.Long)
	}
	options(&b, "OPTIONS", cmd.NonInheritedFlags())
	options(&b, "OPTIONS OF EVERY COMMAND", cmd.InheritedFlags())
	if cmd.Example != "" {
		fmt.Fprintf(&b, ".SH EXAMPLES\n.nf\n%s\n.fi\n", roff(Unindent(cmd.Example)))
	}
	var also []string
	if cmd.HasParent() {
		also = append(also, roff(Name(cmd.Parent())))
	}
	for _, c := range Commands(cmd)[1:] {
		also = append(also, roff(Name(c)))
	}
	if len(also) > 0 {
		fmt.Fprintf(&b, ".SH SEE ALSO\n.BR %s (1)\n", strings.Join(also, " (1),\n.BR "))
	}
	return b.String()
}

func options(b *strings.Builder, title string, flags *pflag.FlagSet) {
	for i, f := range Visible(flags) {
		if i == 0 {
			fmt.Fprintf(b, ".SH %s\n", title)
		}
		fmt.Fprintf(b, ".TP\n.B %s\n%s\n", roff(FlagName(f)), roff(Usage(f)))
	}
}

// paragraphs writes text. It keeps the lines of a paragraph that has indented lines, because that is a table.
func paragraphs(b *strings.Builder, text string) {
	for i, p := range strings.Split(strings.Trim(text, "\n"), "\n\n") {
		if i > 0 {
			b.WriteString(".PP\n")
		}
		if strings.HasPrefix(p, "  ") || strings.Contains(p, "\n  ") {
			fmt.Fprintf(b, ".nf\n%s\n.fi\n", roff(p))
			continue
		}
		b.WriteString(roff(p) + "\n")
	}
}

// roff escapes text, so that it is printed as it is (groff_char(7)).
func roff(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`, "\n.", "\n\\&.").Replace("\n" + text)
	return text[1:]
}
