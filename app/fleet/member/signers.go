package member

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/atomicfile"
)

// stagedSigners is the file that Config.InstallSigners copies to the signers file.
const stagedSigners = "signers.new"

// signersText returns the signers that count on this host.
func (m *Member) signersText(p *policy) (string, error) {
	if p.Pending {
		return p.Signers, nil
	}
	raw, err := os.ReadFile(m.SignersFile)
	return string(catalog.UTF8(raw)), err
}

func (m *Member) signers(p *policy) (signature.Signers, error) {
	if p.Pending {
		return signature.ParseStored([]byte(p.Signers))
	}
	return ReadSigners(m.SignersFile)
}

// trust sets whose approvals count, and how many it takes. A policy holds even if its release could not be installed.
func (m *Member) trust(site *approval.Site) (err error) {
	p := &policy{}
	if _, err := state.Policy.Read(state.OS, string(m.folder), p); err != nil {
		return err
	}
	site.People = max(site.People, p.People)
	site.Signers, err = m.signers(p)
	return err
}

// writeSigners brings the signers file up to date with an accepted policy.
func (m *Member) writeSigners(ctx context.Context) error {
	p := &policy{}
	if _, err := state.Policy.Read(state.OS, string(m.folder), p); err != nil || !p.Pending {
		return err
	}
	err := atomicfile.Write(m.SignersFile, []byte(p.Signers), atomicfile.Options{Mode: 0o644, Exact: true})
	if err != nil && m.InstallSigners != nil {
		err = m.stageSigners(ctx, p.Signers)
	}
	if err != nil {
		return fmt.Errorf("the new signers are in force, but %s could not be updated: %w", m.SignersFile, err)
	}
	m.Log("updated " + m.SignersFile + " from the fleet's signed policy")
	p.Pending = false
	return state.Policy.Write(state.OS, string(m.folder), p)
}

// stageSigners has the signers file written from outside the agent's sandbox, and waits until the staged file is consumed.
func (m *Member) stageSigners(ctx context.Context, text string) error {
	staged := filepath.Join(string(m.folder), stagedSigners)
	if err := atomicfile.Write(staged, []byte(text), atomicfile.Options{}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	if err := m.InstallSigners(ctx); err != nil {
		return err
	}
	for {
		if _, err := os.Stat(staged); os.IsNotExist(err) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w; see journalctl -u gyrum-signers", ctx.Err())
		case <-time.After(50 * time.Millisecond):
		}
	}
}
