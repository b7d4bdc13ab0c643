package remote

import (
	"fmt"
	"strings"
)

// startProgram is the controller's side of start.sh.
func (c *Client) startProgram(l *login, t *Target, p *program) error {
	types := t.Types
	if types == nil {
		types = p.types()
	}
	if _, err := fmt.Fprintln(l, p.Digest, strings.Join(types, " ")); err != nil {
		return err
	}
	answer, err := l.marked()
	if err != nil || answer == "ready" {
		return err
	}
	format, missing, _ := strings.Cut(answer, " ")
	pieces := p.pieces[format]
	if pieces == nil && format != "modules" {
		return fmt.Errorf("unexpected output from the host: %.80q", answer)
	}

	t.Progress("uploading gyrum")
	if err := sendPieces(l, pieces); err != nil {
		return err
	}
	if err := sendModules(l, p, strings.Fields(missing)); err != nil {
		return err
	}
	l.patience *= 4 // ssh has buffered megabytes, and the script sends no heartbeats
	if _, err := l.marked(); err != nil {
		return err
	}
	l.patience = c.ConnectTimeout
	if pieces != nil {
		t.Uploaded = p.size
	}
	return nil
}

// sendPieces sends each piece after its size, and then a size of zero. The next pieces are compressed meanwhile.
func sendPieces(l *login, pieces []func() ([]byte, error)) error {
	const ahead = 2
	for i, piece := range pieces {
		for _, next := range pieces[i+1 : min(i+ahead, len(pieces))] {
			go next()
		}
		packed, err := piece()
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintln(l, len(packed)); err != nil {
			return err
		}
		if _, err := l.Write(packed); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintln(l, 0)
	return err
}

// sendModules sends a line with the size, the digest and the places of the modules of some types, and then the modules.
func sendModules(l *login, p *program, types []string) error {
	content, places, err := p.readModules(types)
	if err != nil {
		return err
	}
	header := fmt.Sprint(len(content), " ", digestOf(content))
	for _, at := range places {
		header += fmt.Sprintf(" %d:%d", at.Offset, at.Size)
	}
	if _, err := fmt.Fprintln(l, header); err != nil {
		return err
	}
	_, err = l.Write(content)
	return err
}
