// Package invite lets a new host and a hub find out that the other one is the right one, although they have never met:
//
//	i, err := invite.New("web-7", hub, signers, time.Hour)  // on an operator's machine; the hub gets i.Entry()
//	line := i.String()                                      // gj1.…, pasted on the host
//	i, err := invite.Parse(line)                            // on the host
//	request := i.Request(key)                               // to the hub, without the secret
//
// The line has the fingerprint of the hub's key, and the digest of the signers whom the operator trusts. So neither a false hub nor a hub that
// was broken into can give the host other signers. The secret itself is never sent: each side proves that it knows it.
package invite

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/internal/drift"
)

// prefix begins an invitation. The digit is the version.
const prefix = "gj1."

// Invite is an invitation for one host, or for the members of a pool.
type Invite struct {
	ID   string   `json:"i"`
	Host string   `json:"n"`
	Hub  pipe.Hub `json:"h"`
	// Secret is known to the operator, the hub and the host.
	Secret []byte `json:"s"`
	// Signers is the SHA-256 of the file with the signers.
	Signers []byte    `json:"k"`
	Until   time.Time `json:"u"`
	// Pool is set if the invitation admits machines to a pool. See NameMember.
	Pool string `json:"p,omitempty"`
	// Seed is the key that signs the host's age key, and Identity is the age key of a pool. The hub learns neither.
	Seed     []byte `json:"v,omitempty"`
	Identity string `json:"a,omitempty"`

	recipient *Recipient
}

// Entry is what a hub keeps of an invitation.
type Entry struct {
	ID     string    `json:"id"`
	Host   string    `json:"host"`
	Secret []byte    `json:"secret"`
	Until  time.Time `json:"until"`
	// Signers is the file itself, which the hub gives to the host.
	Signers string `json:"signers"`
	// Replace allows a name that another host has.
	Replace bool `json:"replace,omitempty"`
	// Pool is the pool that Count more machines may join.
	Pool  string `json:"pool,omitempty"`
	Count int    `json:"count,omitempty"`
	// Voucher is from Invite.Vouch.
	Voucher *Voucher `json:"voucher,omitempty"`
}

// New returns a new invitation.
func New(host string, hub pipe.Hub, signers string, valid time.Duration, now time.Time) *Invite {
	id, secret, digest := make([]byte, 8), make([]byte, 16), sha256.Sum256([]byte(signers))
	_, _ = rand.Read(id) // it never fails
	_, _ = rand.Read(secret)
	return &Invite{ID: hex.EncodeToString(id), Host: host, Hub: hub, Secret: secret, Signers: digest[:], Until: now.Add(valid).UTC().Truncate(time.Second)}
}

// Entry returns what the hub has to know.
func (i *Invite) Entry(signers string, replace bool) Entry {
	return Entry{ID: i.ID, Host: i.Host, Secret: i.Secret, Until: i.Until, Signers: signers, Replace: replace, Pool: i.Pool}
}

// String returns the invitation as one word.
func (i *Invite) String() string {
	raw, _ := json.Marshal(i)
	return prefix + base64.RawURLEncoding.EncodeToString(raw)
}

// Parse reads an invitation.
func Parse(word string) (*Invite, error) {
	var version int
	if _, err := fmt.Sscanf(strings.TrimSpace(word), "gj%d.", &version); err == nil && version > 1 {
		return nil, fmt.Errorf("the invitation: %w", drift.CheckVersion(version, 1))
	}
	encoded, ok := strings.CutPrefix(strings.TrimSpace(word), prefix)
	raw, err := base64.RawURLEncoding.DecodeString(encoded)
	i := &Invite{}
	if err == nil {
		err = json.Unmarshal(raw, i)
	}
	if !ok || err != nil || i.Host == "" || i.Hub.Address == "" || len(i.Secret) != 16 || len(i.Signers) != sha256.Size {
		return nil, fmt.Errorf("this is not an invitation, or a part of it is missing: copy the whole line that gyrum fleet invite printed; it begins with %s", prefix)
	}
	return i, nil
}

// Request is what a host sends to join.
type Request struct {
	ID   string `json:"id"`
	Host string `json:"host"`
	// Key is the public half of the host's new key.
	Key   string `json:"key"`
	Proof []byte `json:"proof"`
	// Recipient is from Invite.Offer.
	Recipient *Recipient `json:"recipient,omitempty"`
}

// Reply is what the hub answers.
type Reply struct {
	Credentials string    `json:"credentials"`
	Until       time.Time `json:"until"`
	URLs        []string  `json:"urls"`
	MessagesPin string    `json:"messages_pin,omitempty"`
	Signers     string    `json:"signers"`
	Proof       []byte    `json:"proof"`
}

// proof returns an HMAC over texts. Each has its length before it, so that they cannot be shifted.
func proof(secret []byte, parts ...string) []byte {
	mac := hmac.New(sha256.New, secret)
	for _, p := range parts {
		fmt.Fprintf(mac, "%d:%s", len(p), p)
	}
	return mac.Sum(nil)
}

// Request returns the request of a host with a new key.
func (i *Invite) Request(key string) Request {
	return Request{ID: i.ID, Host: i.Host, Key: key, Recipient: i.recipient, Proof: proof(i.Secret, "host", i.Hub.Pin, i.Host, key)}
}

// Check returns an error if a request does not come from the invited host. pin is the fingerprint of the hub's own key.
func (e *Entry) Check(r Request, pin string, now time.Time) error {
	if !e.admits(r.Host) || !hmac.Equal(r.Proof, proof(e.Secret, "host", pin, r.Host, r.Key)) {
		return errors.New("the invitation is for another host or another hub")
	}
	if now.After(e.Until) {
		return fmt.Errorf("the invitation expired at %s; make a new one with gyrum fleet invite %s", e.Until.Format(time.RFC3339), e.Host)
	}
	return nil
}

// Sign adds the hub's proof to its reply.
func (e *Entry) Sign(r *Reply, key string) {
	r.Signers = e.Signers
	r.Proof = proof(e.Secret, "hub", key, r.Credentials, r.MessagesPin, strings.Join(r.URLs, " "))
}

// Accept returns an error if a reply does not come from the hub that was meant, or brings other signers than the operator's.
func (i *Invite) Accept(r *Reply, key string) error {
	if !hmac.Equal(r.Proof, proof(i.Secret, "hub", key, r.Credentials, r.MessagesPin, strings.Join(r.URLs, " "))) {
		return errors.New("the server does not know the invitation; nothing was changed")
	}
	if digest := sha256.Sum256([]byte(r.Signers)); !hmac.Equal(digest[:], i.Signers) {
		return errors.New("the hub offers other signers than the operator who made the invitation; nothing was changed. The hub may be compromised")
	}
	return nil
}

// Asking is the request of a host without an invitation. The host sends it again until somebody lets it in.
type Asking struct {
	Host string `json:"host"`
	Key  string `json:"key"`
}

// Asked is what a hub keeps of it.
type Asked struct {
	Asking
	At time.Time `json:"at"`
	// Admitted is who has let the host in. It is empty until then.
	Admitted string `json:"admitted,omitempty"`
}

// Code returns what the host and the operator see. It is the same only if nobody is between the host and the hub, and if the hub offers the signers
// that the operator trusts. It has 80 bits: a false hub can try other signers until the code fits, and eight characters take it seconds.
func Code(pin, key, signers string) string {
	sum := proof(nil, pin, key, signers)
	const letters = "0123456789abcdefghjkmnpqrstvwxyz" // without those that look alike
	var code strings.Builder
	for i, b := range sum[:16] {
		if i > 0 && i%4 == 0 {
			code.WriteByte('-')
		}
		code.WriteByte(letters[b%32])
	}
	return code.String()
}
