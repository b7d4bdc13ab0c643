package invite

import (
	"crypto/ed25519"
	"errors"
	"fmt"

	"gyrum.ai/app/protocol/signature"
)

// Voucher is the inviter's signature for the public half of a key that is in the invitation and that the hub never sees.
type Voucher struct {
	Key       []byte `json:"key"`
	Signature string `json:"signature"`
}

// Recipient is a host's public age key, signed with the key of its invitation.
type Recipient struct {
	Age       string `json:"age"`
	Signature []byte `json:"signature"`
	// Voucher is added by the hub.
	Voucher *Voucher `json:"voucher,omitempty"`
}

func (v *Voucher) text(hub, host string) []byte {
	return fmt.Appendf(nil, "the key %x names the age recipient of %s at gyrum-hub %s", v.Key, host, hub)
}

// Vouch adds a signing key to the invitation and returns the voucher for its Entry. sign must use the namespace signature.Approval.
func (i *Invite) Vouch(sign func(text []byte) ([]byte, error)) (*Voucher, error) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	v := &Voucher{Key: public}
	signed, err := sign(v.text(i.Hub.Pin, i.Host))
	if err != nil {
		return nil, err
	}
	i.Seed, v.Signature = private.Seed(), string(signed)
	return v, nil
}

// Offer adds the host's public age key to the request, if the invitation can vouch for it.
func (i *Invite) Offer(age string) {
	if len(i.Seed) == ed25519.SeedSize {
		i.recipient = &Recipient{Age: age, Signature: ed25519.Sign(ed25519.NewKeyFromSeed(i.Seed), []byte(age))}
	}
}

// Verify returns who invited the machine that has this age key. hub is the fingerprint of the hub's key.
func (r *Recipient) Verify(hub, host string, inviters signature.Signers) (name string, err error) {
	if r.Voucher == nil || len(r.Voucher.Key) != ed25519.PublicKeySize || !ed25519.Verify(r.Voucher.Key, []byte(r.Age), r.Signature) {
		return "", errors.New("it is not signed with the key of the host's invitation")
	}
	if name, err = inviters.Verify(signature.Approval, r.Voucher.text(hub, host), []byte(r.Voucher.Signature)); err != nil {
		return "", fmt.Errorf("its invitation is not signed by an approver: %w", err)
	}
	return name, nil
}
