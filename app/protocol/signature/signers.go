package signature

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// Signer is a person or a program whose signatures count.
type Signer struct {
	Name string
	// Namespaces are patterns for what the key may sign, as in ssh_config(5). None stands for everything.
	Namespaces []string
	// Key is the public key as OpenSSH encodes it.
	Key []byte
	// ValidAfter and ValidBefore are the first and the last second in which the key counts. The zero time sets no limit.
	ValidAfter, ValidBefore time.Time
}

// Signers are the people and programs whose signatures a host or a hub accepts.
type Signers []Signer

// Verify returns who has signed a message. An error says why the signature does not count now.
func (s Signers) Verify(namespace string, message, signature []byte) (name string, err error) {
	return s.VerifyAt(time.Now(), namespace, message, signature)
}

// VerifyAt is like Verify, but checks the key's validity dates against the given time. A signer can put any date into a message, so
// such a date does not prove that the key was valid.
func (s Signers) VerifyAt(at time.Time, namespace string, message, signature []byte) (name string, err error) {
	made, err := parse(signature)
	if err != nil {
		return "", err
	}
	key := made.key.Marshal()
	err = fmt.Errorf("the key %s may not sign for %s", Fingerprint(key), namespace)
	for _, signer := range s { // a key can have several lines
		if bytes.Equal(signer.Key, key) && signer.allows(namespace) {
			if err = signer.validAt(at); err == nil {
				return signer.Name, made.verify(namespace, message)
			}
		}
	}
	return "", err
}

// May returns the names of those who may sign something now.
func (s Signers) May(namespace string) []string {
	var names []string
	for _, signer := range s {
		if signer.allows(namespace) && signer.validAt(time.Now()) == nil && !slices.Contains(names, signer.Name) {
			names = append(names, signer.Name)
		}
	}
	return names
}

func (s *Signer) validAt(at time.Time) error {
	const layout = time.DateTime + " MST"
	switch at = at.Truncate(time.Second); {
	case at.Before(s.ValidAfter):
		return fmt.Errorf("the key of %s is not yet valid (valid-after %s)", s.Name, s.ValidAfter.Format(layout))
	case !s.ValidBefore.IsZero() && at.After(s.ValidBefore):
		return fmt.Errorf("the key of %s has expired (valid-before %s)", s.Name, s.ValidBefore.Format(layout))
	}
	return nil
}

// allows reports whether a pattern matches the namespace and no negated pattern does.
func (s *Signer) allows(namespace string) bool {
	allowed := len(s.Namespaces) == 0
	for _, pattern := range s.Namespaces {
		if pattern, negated := strings.CutPrefix(pattern, "!"); match(pattern, namespace) {
			if negated {
				return false
			}
			allowed = true
		}
	}
	return allowed
}

// match reports whether text matches a pattern in which only * and ? are special.
func match(pattern, text string) bool {
	literal := strings.NewReplacer(`\`, `\\`, `[`, `\[`, "/", "\x00")
	matched, _ := path.Match(literal.Replace(pattern), strings.ReplaceAll(text, "/", "\x00")) // escaped, so well-formed
	return matched
}
