package operator

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
)

// ErrNotCounted is wrapped by the error for a key that the policy in force does not allow to sign its successor.
var ErrNotCounted = errors.New("your signature does not count for a policy change")

func hasStatus(err error, status int) bool {
	refusal, is := errors.AsType[*Refusal](err)
	return is && refusal.Status == status
}

// PolicyStatus returns what the hub knows of the fleet's policy. The client needs an account there.
func (c *Client) PolicyStatus(ctx context.Context) (release.PolicyStatus, error) {
	var status release.PolicyStatus
	ask := func() error { return c.send(ctx, pipe.Post, "/policy", release.PolicyQuery{}, &status) }
	err := ask()
	if hasStatus(err, pipe.StatusForbidden) || hasStatus(err, pipe.StatusUnauthorized) {
		if err = c.SignIn(ctx); err == nil {
			err = ask()
		}
	}
	return status, err
}

// Draft compares the policy of a packed catalog with the hub's. Without a session, the client identifies itself with a signature
// in the given namespace, so that signers need no account at the hub.
func (c *Client) Draft(ctx context.Context, b *release.Builder, signers, namespace string) (*release.Draft, error) {
	var status release.PolicyStatus
	var query release.PolicyQuery
	ask := func() error { return c.send(ctx, pipe.Post, "/policy", query, &status) }
	err := ask()
	if hasStatus(err, pipe.StatusForbidden) {
		query = release.PolicyQuery{At: time.Now(), Namespace: namespace}
		var signed []byte
		if signed, err = signature.Sign(ctx, c.key, namespace, query.Signed(c.Hub.Pin)); err != nil {
			return nil, err
		}
		query.Signature = string(signed)
		err = ask()
	}
	if hasStatus(err, pipe.StatusForbidden) || hasStatus(err, pipe.StatusUnauthorized) {
		if refused := c.SignIn(ctx); refused != nil {
			return nil, Unauthorized(err, refused)
		}
		err = ask()
	}
	if err != nil {
		return nil, err
	}
	return b.Draft(c.Hub.Pin, signers, &status, func(digest string) ([]byte, error) {
		var content string
		err := c.Get(ctx, "/files/"+digest, &content)
		return []byte(content), err
	})
}

// Unauthorized returns the error for a key that the hub has refused both as a signer and at sign-in. An account would not help a key
// that is outside its validity dates.
func Unauthorized(asSigner, signIn error) error {
	if text := asSigner.Error(); strings.Contains(text, "(valid-before ") || strings.Contains(text, "(valid-after ") {
		return fmt.Errorf("%w; change the date or the key in the catalog's signers file, and have approvers with valid keys run gyrum fleet cosign", asSigner)
	}
	return errors.Join(asSigner, signIn)
}

// SignPolicy adds the client's signature to a draft and returns it.
func (c *Client) SignPolicy(ctx context.Context, d *release.Draft, namespace string) (string, error) {
	signed, err := signature.Sign(ctx, c.key, namespace, []byte(d.Signed.Text))
	if err != nil {
		return "", err
	}
	if _, err := d.Authority.Signer(d.Signed.Text, string(signed), time.Now()); err != nil {
		return "", fmt.Errorf("%w: %w", ErrNotCounted, err)
	}
	d.Signed.Signatures = append(d.Signed.Signatures, string(signed))
	return string(signed), nil
}

// Cosign signs a draft and leaves the signature at the hub. Afterwards the draft has all signatures that the hub has collected.
func (c *Client) Cosign(ctx context.Context, d *release.Draft, namespace string) error {
	signed, err := c.SignPolicy(ctx, d, namespace)
	if err != nil {
		return err
	}
	var collected release.SignedPolicy
	if err := c.Post(ctx, "/policy/signatures", release.SignedPolicy{Text: d.Signed.Text, Signatures: []string{signed}}, &collected); err != nil {
		return err
	}
	d.Signed.Signatures = collected.Signatures
	return nil
}
