// Package publish turns a catalog into a signed release with the fleet's policy, and uploads it to a hub.
package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// Options select what is published, and for whom.
type Options struct {
	Force, Recover, Promote bool
	// To has the words that select the hosts of a stage, and Stage is their filter.
	To    string
	Stage filter.Filter
}

// Publisher publishes the catalog in a directory.
type Publisher struct {
	Options
	Catalog  string
	Open     func() (*engine.Catalog, error)
	Findings func([]catalog.Finding)
	// Confirm asks the person at the terminal. It is nil if there is none.
	Confirm func(question string) (bool, error)
	Say     func(format string, args ...any)
	Err     io.Writer
	Bar     *term.Progress
}

// Prepare validates the catalog and takes it apart.
func (p Publisher) Prepare() (*release.Builder, error) {
	c, err := p.Open()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	found := slices.DeleteFunc(c.ValidateWithPitfalls(), func(f catalog.Finding) bool {
		return f.Severity == catalog.SeverityWarn && f.Rule != catalog.RulePin
	})
	p.Findings(found)
	if ofPlugins := c.PluginFindings(); catalog.HasErrors(found) || catalog.HasErrors(ofPlugins) {
		p.Findings(ofPlugins)
		return nil, exit.With(drift.ExitError, errors.New("nothing was published"))
	}
	if c.Prunes() {
		p.Say("a hub does not prune, although catalog.yaml has prune: true; it counts what the catalog has dropped, and gyrum ssh cleanup removes it")
	}

	parts, err := release.Pack(c, time.Now())
	if err != nil {
		return nil, err
	}
	parts.UndoOn = string(change.Request{}.WithSetting(c.Catalog).UndoOn)
	return parts, nil
}

// checkNothingLost refuses a checkout that lacks the commit which the hub has.
func (p Publisher) checkNothingLost(published string) error {
	if !p.Force && catalog.Loses(p.Catalog, published) {
		return exit.With(drift.ExitRefused, fmt.Errorf("nothing was published: the hub has the catalog of commit %.12s, and this checkout does not contain it. "+
			"Get it with git pull, or go back with --force", published))
	}
	return nil
}

// Publish signs the catalog with a key and uploads it.
func (p Publisher) Publish(ctx context.Context, c *operator.Client, key string) error {
	signers, err := ReadSigners(p.Catalog)
	if err != nil {
		return err
	}
	p.Bar.Say("reading the catalog")
	parts, err := p.Prepare()
	if err != nil {
		return err
	}
	p.Bar.Pause()
	if err := p.attachPolicy(ctx, c, parts, signers); err != nil {
		return err
	}
	bundle, err := parts.Sign(signers, func(text []byte) ([]byte, error) { return signature.Sign(ctx, key, signature.Catalog, text) })
	if err != nil {
		return err
	}
	bundle.Recover = p.Recover
	bundle.CommitMessage = catalog.CommitMessage(p.Catalog)
	var sender view.SignedIn
	announcement := release.Bundle{Text: bundle.Text, Signature: bundle.Signature, Signers: bundle.Signers, Recover: p.Recover}
	err = c.Post(ctx, "/releases/announce", announcement, &sender)
	if refusal, is := errors.AsType[*operator.Refusal](err); is && refusal.Status == pipe.StatusForbidden { // an admin may do it
		if err := c.SignIn(ctx); err != nil {
			return operator.Unauthorized(refusal, err)
		}
		err = c.Post(ctx, "/releases/announce", announcement, &sender)
	}
	if err != nil {
		return err
	}
	if err := p.checkNothingLost(sender.Revision); err != nil {
		return err
	}
	uploader := c.As(sender.Token)
	var answer view.Published
	if err := uploader.Post(ctx, "/releases", bundle, &answer); err != nil {
		return err
	}
	sent := len(answer.Missing)
	if sent > 0 {
		for i, digest := range answer.Missing {
			p.Bar.Say(fmt.Sprintf("sending file %d of %d", i+1, len(answer.Missing)))
			put := func(path string, body []byte) error { return uploader.Do(ctx, pipe.Put, path, body, nil) }
			if err := parts.Upload(digest, put); err != nil {
				return err
			}
		}
		if err := uploader.Post(ctx, "/releases", bundle, &answer); err != nil {
			return err
		}
	}
	p.Bar.Pause()
	p.Say("the catalog is published for %s, with %s that changed", words.Count(len(bundle.Entries), "host"), words.Count(sent, "file"))
	return p.offerRevocation(ctx, c, answer)
}

// stage checks a release against the one that is staged, and limits it to the hosts of --to.
func (p Publisher) stage(d *release.Draft, parts *release.Builder) error {
	refuse := func(format string, args ...any) error {
		return exit.With(drift.ExitRefused, fmt.Errorf("nothing was published: "+format, args...))
	}
	switch staged := d.Staged(); {
	case p.Promote && staged == nil:
		return refuse("no catalog is staged; stage one with gyrum fleet publish --to")
	case p.Promote && (staged.Text.Whole != parts.Whole() || d.ChangesSigners()):
		return refuse("this checkout differs from the staged catalog; check out %s, or stage this one", cmp.Or(staged.Text.Revision, "that catalog"))
	case p.Promote && len(staged.Unready) > 0 && !p.Force:
		return refuse("the staged hosts are not ready (%s); roll the catalog out or repair them first, or use --force", text.SomeNames(staged.Unready))
	case p.To != "" && d.ChangesSigners():
		return refuse("the first release, and changes of signers or approvals, are for all hosts; publish without --to first")
	case !p.Promote && p.To == "" && staged != nil:
		p.Say("this replaces the catalog that is staged to %s", staged.Text.Stage)
	}
	if p.To == "" {
		return nil
	}
	names := parts.Stage(p.Stage)
	if len(names) == 0 {
		return exit.NoHost(p.To)
	}
	p.Say("staging to %s; other hosts keep their catalog until gyrum fleet promote", text.SomeNames(names))
	return nil
}

// PolicyChanges describes a draft to those who sign it.
func PolicyChanges(d *release.Draft) string {
	if len(d.Changes) == 0 {
		return "This catalog does not change the hub's policy. Signing it again only helps hosts that have refused it.\n"
	}
	var b strings.Builder
	b.WriteString("This catalog changes the fleet's policy:\n")
	for _, change := range d.Changes {
		fmt.Fprintf(&b, "  %s\n", text.Clean(change))
	}
	if commit := strings.TrimSuffix(d.Authority.Revision, "+dirty"); commit != "" && strings.Trim(commit, "0123456789abcdef") == "" {
		fmt.Fprintf(&b, "Review the roles with: gyrum diff-catalog %.12s\n", commit)
	}
	return b.String()
}

// policyAdvice returns how to get a successor of a policy accepted. Expired keys cannot sign their own renewal.
func policyAdvice(current release.Policy) string {
	signers, err := signature.ParseStored([]byte(current.Signers))
	valid := len(signers.May(signature.Approval))
	if current.People == 0 {
		valid += len(signers.May(signature.Catalog))
	}
	if err == nil && valid < max(1, current.People) {
		return "Too few keys of the policy in force are still valid to sign it. An admin has to publish with --recover, and hosts have to join again"
	}
	return "Have approvers run gyrum fleet cosign on this catalog, then publish again"
}

// attachPolicy puts the fleet's policy into a release. If the catalog changes it, the publisher's signature is added where it counts.
func (p Publisher) attachPolicy(ctx context.Context, c *operator.Client, parts *release.Builder, signers string) error {
	d, err := c.Draft(ctx, parts, signers, signature.Catalog)
	if err != nil {
		return err
	}
	if err := p.checkNothingLost(d.Published); err != nil { // before a stale checkout gets a signature
		return err
	}
	if err := p.stage(d, parts); err != nil {
		return err
	}
	if note := d.Outdated(); note != "" {
		p.Say("%s", text.Clean(note))
	}
	if parts.ManagesSigners() {
		p.Say("a role manages or names /etc/gyrum/signers. Hosts follow the catalog's signers file automatically, and applying that role can undo this")
	}
	_, lacking := d.Authority.Allows(d.Signed, time.Now())
	if lacking != nil && len(d.Changes) == 0 {
		d.Keep()
		return nil
	}
	if len(d.Changes) > 0 && (d.Authority.People > 0 || d.Authority.Signers != signers) {
		fmt.Fprint(p.Err, PolicyChanges(d))
	}
	if lacking != nil {
		if d.Authority.People == 0 {
			_, err = c.SignPolicy(ctx, d, signature.Catalog)
		} else {
			err = c.Cosign(ctx, d, signature.Approval)
		}
		if errors.Is(err, operator.ErrNotCounted) {
			p.Say("%v", err)
		} else if err != nil {
			return err
		}
		_, lacking = d.Authority.Allows(d.Signed, time.Now())
	}
	if lacking != nil {
		if !p.Recover {
			return exit.With(drift.ExitRefused, fmt.Errorf("nothing was published: %w. %s", lacking, policyAdvice(d.Authority)))
		}
		p.Say("%v, so hosts refuse it until they join again: gyrum fleet invite --replace HOST", lacking)
	}
	d.Adopt()
	return nil
}

// ReadSigners reads the signers of a catalog.
func ReadSigners(dir string) (string, error) {
	file := filepath.Join(dir, fleetplan.SignersName)
	raw, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%s is missing. It lists the keys that hosts trust. Write a line for each key:\n  alice "+
			"namespaces=\"approval@gyrum.ai\" ssh-ed25519 AAAA…\n  ci namespaces=\"catalog@gyrum.ai\" ssh-ed25519 AAAA…", file)
	}
	if err != nil {
		return "", err
	}
	raw = catalog.UTF8(raw)
	if _, err := signature.ParseSigners(raw); err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	return string(raw), nil
}

// SignersFindings checks the catalog's signers file, if there is one, as fleet publish does.
func SignersFindings(dir string) []catalog.Finding {
	file := filepath.Join(dir, fleetplan.SignersName)
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	_, err := ReadSigners(dir)
	if err == nil {
		return nil
	}
	f := catalog.Finding{Pos: drift.Position{File: fleetplan.SignersName}, Rule: lint.RuleSigners, Severity: catalog.SeverityError}
	f.Message = catalog.Conceal(words.Printable(strings.TrimPrefix(err.Error(), file+": ")))
	if _, err := fmt.Sscanf(f.Message, "line %d:", &f.Pos.Line); err == nil {
		f.Pos.Column = 1
		_, f.Message, _ = strings.Cut(f.Message, ": ")
	}
	return []catalog.Finding{f}
}
