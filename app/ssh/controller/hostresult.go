package controller

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ui/text"
)

// This file prints the result of each host as it arrives.

// printedResult is the text that a host's result has had.
type printedResult struct{ host, text string }

// printOutcome prints the host's line, with what was proved or what went wrong.
func (c *Controller) printOutcome(h *host, kind change.Kind) {
	if c.JSON {
		return
	}
	r := text.HostResult{Host: h.Name, Succeeded: h.succeeded() && !h.isUnrepaired(), Took: time.Since(h.began)}
	messages := h.news()
	if r.Succeeded && c.Quiet && strings.TrimSpace(h.result.Stdout+messages) == "" {
		return
	}
	r.Text = h.result.Stdout + "\n" + messages
	if r.Succeeded {
		r.Text = strings.Join(h.proofs(), ", ") + "\n" + r.Text
	} else if kind == change.Apply {
		r.Text = h.withPlaces(h.result.Stdout, messages)
	}
	width := 0
	for _, other := range c.hosts {
		if other.stage != uninvolved {
			width = max(width, len(other.Name))
		}
	}
	c.atConsole(func() {
		r.Text = c.withoutRepetition(h.Name, r.Text)
		fmt.Fprint(c.Out, c.Style.HostResult(r, width))
	})
}

// proofs returns what a successful change has proved.
func (h *host) proofs() []string {
	proofs := slices.Clone(h.reply.Proved)
	if h.login != nil && h.login.answer != nil {
		proofs = append(proofs, "new login works")
	}
	if h.confirmWithin > 0 && h.isConfirmed() {
		proofs = append(proofs, "confirmed")
	}
	if h.rebootTime > 0 {
		proofs = append(proofs, h.rebootText())
	}
	if h.moment == afterTheSoak {
		proofs = append(proofs, "soak passed")
	}
	return proofs
}

// news returns the messages of a host's result, without those that its plan or its output already has.
func (h *host) news() string {
	known := slices.Collect(strings.Lines(h.planned.Stderr))
	if h.succeeded() {
		known = append(known, h.rebootText()+"\n") // it is among the proofs
	}
	var b strings.Builder
	for line := range strings.Lines(h.result.Stderr) {
		isRepeated := slices.Contains(known, line) || strings.Contains(h.result.Stdout, strings.TrimSpace(line)+"\n")
		if !isRepeated {
			b.WriteString(line)
			known = append(known, line)
		}
	}
	return b.String()
}

// withPlaces returns the text of a failure, with the places in the catalog that may have caused it. The host knows only a copy of the
// roles, whose lines differ.
func (h *host) withPlaces(output, messages string) string {
	failure, aftermath, _ := strings.Cut("\n"+output, "\n\n")
	places, suspects := h.places(), h.reply.Suspects
	switch {
	case h.interrupted || h.reply.Run == "":
		return output + "\n" + messages
	case h.fault != noFault: // the controller has found the cause, and the host only what else is new
		return failure + "\n" + messages + places.Lines(suspects) + aftermath
	case len(suspects) == 1 && strings.HasPrefix(output, suspects[0]+" ") && places.Of(suspects[0]) != "":
		return failure + "\ndeclared in " + places.Of(suspects[0]) + "\n" + aftermath + messages
	}
	return output + "\n" + messages + places.Lines(suspects)
}

// withoutRepetition returns the text of a host's result, or a reference to the host that has had the same one. The caller holds the console.
func (c *Controller) withoutRepetition(host, result string) string {
	at := slices.IndexFunc(c.printed, func(p printedResult) bool { return p.text == result && p.host != host })
	isLikeLast := at >= 0 && c.printed[len(c.printed)-1].text == result
	c.printed = append(c.printed, printedResult{host, result})
	switch {
	case at < 0 || c.Verbose || strings.TrimSpace(result) == "":
		return result
	case isLikeLast:
		return "the same"
	case !strings.Contains(strings.TrimSpace(result), "\n"):
		return result
	}
	return "the same as on " + c.printed[at].host
}
