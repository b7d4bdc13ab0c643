// Package secrets writes the age files of a catalog, and keeps the list of those who can read them.
package secrets

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"filippo.io/age"
	"filippo.io/age/agessh"

	"gyrum.ai/internal/manifest/document"
)

// RecipientsFile is the file of a catalog that pins public keys. Each line is "KIND NAME KEY".
const RecipientsFile = "recipients"

// The kinds of recipients. People can read every secret; hosts and pools only those that they use.
const (
	Person = "person"
	Host   = "host"
	Pool   = "pool"
)

// Recipient is a line of RecipientsFile.
type Recipient struct{ Kind, Name, Key string }

// Recipients is a parsed RecipientsFile. Edits keep its comments and order.
type Recipients struct {
	lines []string
	// People can have several keys each.
	People []Recipient
	// machines has the index in lines of each host and pool.
	machines map[[2]string]int
}

// HasMachines reports whether the key of any host or pool is pinned.
func (r *Recipients) HasMachines() bool { return len(r.machines) > 0 }

// ParseRecipients parses a RecipientsFile.
func ParseRecipients(text string) (*Recipients, error) {
	r := &Recipients{machines: map[[2]string]int{}}
	for line := range strings.Lines(text) {
		if err := r.add(strings.TrimSuffix(line, "\n")); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", RecipientsFile, len(r.lines)+1, err)
		}
	}
	return r, nil
}

func (r *Recipients) add(line string) error {
	if text := strings.TrimSpace(line); text != "" && text[0] != '#' {
		one, err := parseLine(text)
		switch {
		case err != nil && strings.ContainsRune(line, 0):
			return document.ErrNUL
		case err != nil:
			return err
		case one.Kind == Person:
			r.People = append(r.People, one)
		case r.Key(one.Kind, one.Name) != "":
			return fmt.Errorf("%s %s is listed twice; keep one line", one.Kind, one.Name)
		default:
			r.machines[[2]string{one.Kind, one.Name}] = len(r.lines)
		}
	}
	r.lines = append(r.lines, line)
	return nil
}

func parseLine(line string) (Recipient, error) {
	words := strings.Fields(line)
	if len(words) < 3 || !slices.Contains([]string{Person, Host, Pool}, words[0]) {
		return Recipient{}, errors.New("expected person, host or pool, a name and a public key")
	}
	one := Recipient{words[0], words[1], words[2]}
	if one.Kind == Person && strings.HasPrefix(one.Key, "ssh-") && len(words) > 3 {
		one.Key += " " + words[3]
	}
	_, err := parseKey(one.Key)
	return one, err
}

// parseKey parses a public key. Its error does not quote the text, which may be a private key.
func parseKey(key string) (age.Recipient, error) {
	//lint:ignore SA1019 recipients are SSH and X25519 keys, and age does not mix hybrid ones in
	if r, err := age.ParseX25519Recipient(key); err == nil {
		return r, nil
	}
	//lint:ignore SA1019 recipients are SSH and X25519 keys, and age does not mix hybrid ones in
	if r, err := agessh.ParseRecipient(key); err == nil {
		return r, nil
	}
	return nil, errors.New("expected a public X25519 age key (age1…); people can also use ssh-ed25519 and ssh-rsa keys")
}

// Key returns the key of a host or a pool, or "".
func (r *Recipients) Key(kind, name string) string {
	if i, has := r.machines[[2]string{kind, name}]; has {
		return strings.Fields(r.lines[i])[2]
	}
	return ""
}

// Pin adds a recipient, or replaces the key of a host or a pool.
func (r *Recipients) Pin(one Recipient) error {
	line := one.Kind + " " + one.Name + " " + one.Key
	if parsed, err := parseLine(line); err != nil {
		return err
	} else if parsed != one { // a host could add a line otherwise
		return errors.New("the name or the key contains white space")
	}
	if i, has := r.machines[[2]string{one.Kind, one.Name}]; has {
		r.lines[i] = line
		return nil
	}
	return r.add(line)
}

// String returns the content of the file.
func (r *Recipients) String() string {
	if len(r.lines) == 0 {
		return ""
	}
	return strings.Join(r.lines, "\n") + "\n"
}
